name: bank
services:
  db:
    image: postgres
    environment: { POSTGRES_PASSWORD: example }
    ports: ["5432:5432"]
    x-hivemind: { public: true }
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U postgres, interval: 3s, start_period: 2m }
  web:
    image: postgres
    command: httpd -f -p 8000 -h /site
    stop_signal: SIGKILL
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: example, PGCONNECT_TIMEOUT: "3" }
    volumes: ["./cgi-bin:/site/cgi-bin:ro"]
    deploy: { replicas: 2 }
    x-hivemind: { route: bank.test, port: 8000 }
volumes:
  data:
    x-hivemind: {}
