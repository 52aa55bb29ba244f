services:
  large:
    image: perl
    init: true
    command: [perl, /server.pl]
    volumes: ["./server.pl:/server.pl:ro"]
    healthcheck: { test: nc 127.0.0.1 8000, interval: 2s, start_period: 3m }
  client:
    image: perl
    command: nc large 8000
    deploy: { mode: replicated-job }
    depends_on:
      large: { condition: service_healthy }
