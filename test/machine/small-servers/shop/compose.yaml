name: shop
services:
  db:
    image: postgres
    environment: { POSTGRES_PASSWORD: example, VERSION: "${VERSION}" }
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: { test: pg_isready -h 127.0.0.1 -U postgres, interval: 10s, start_period: 10m }
  web:
    image: postgres
    command: httpd -f -p 8000 -h /site
    stop_signal: SIGKILL
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: example, VERSION: "${VERSION}" }
    volumes: ["./cgi-bin:/site/cgi-bin:ro"]
    depends_on: { db: { condition: service_healthy } }
    x-hivemind: { route: shop.test, port: 8000 }
volumes:
  data:
    x-hivemind: { backup: daily }
