services:
  app:
    image: perl
    init: true
    working_dir: /srv
    command: sh -c 'echo hello from the application > index.html; exec httpd -f -p 8000'
    healthcheck: { test: "wget -qO /dev/null http://127.0.0.1:8000/", interval: 2s, retries: 10 }
  proxy:
    image: nginx
    environment: { UPSTREAM: "app:8000" }
    volumes: ["./site.conf.template:/etc/nginx/templates/default.conf.template:ro"]
    healthcheck: { test: "wget -qO /dev/null http://127.0.0.1/healthz", interval: 5s }
  client:
    image: perl
    command: wget -qO- http://proxy/
    deploy: { mode: replicated-job }
    depends_on:
      app: { condition: service_healthy }
      proxy: { condition: service_healthy }
