# No service has `hostname` or `restart: true`. Both nginx look up `php` once; only `sidecar` moves with its volume.
name: site
services:
  php:
    image: servers
    command: [sh, -c, "cp /index.php /html/ && exec php-fpm8.2 --fpm-config /etc/php-fpm.conf"]
    stop_signal: SIGQUIT
    environment: { VERSION: $VERSION }
    volumes: ["html:/html"]
  sidecar:
    image: nginx
    volumes: ["html:/html:ro", "./site.conf:/etc/nginx/conf.d/default.conf:ro"]
    depends_on: [php]
    x-hivemind: { route: sidecar.test, port: 80 }
  proxy:
    image: nginx
    volumes: ["./site.conf:/etc/nginx/conf.d/default.conf:ro"]
    depends_on: [php]
    x-hivemind: { route: proxy.test, port: 80 }
  queue:
    image: servers
    command: [/usr/lib/rabbitmq/bin/rabbitmq-server]
    environment: { VERSION: $VERSION }
    volumes: ["messages:/var/lib/rabbitmq"]
    healthcheck: { test: amqp-declare-queue --queue health, interval: 2s, timeout: 30s, start_period: 5m }
volumes:
  html: { x-hivemind: { backup: daily, size: 256M } }
  messages: { x-hivemind: { backup: daily, size: 256M } }
