name: blog
services:
  db:
    image: mariadb
    environment: { MARIADB_ROOT_PASSWORD: example, MARIADB_DATABASE: blog, MARIADB_USER: blog, MARIADB_PASSWORD: example }
    volumes: ["db:/var/lib/mysql"]
    healthcheck: { test: mariadb -h 127.0.0.1 -ublog -p$$MARIADB_PASSWORD -e 'DO 1', interval: 2s, retries: 100 }
  php:
    image: php
    volumes: ["./data:/data", "./index.php:/index.php:ro"]
    depends_on:
      db: { condition: service_healthy }
  web:
    image: nginx
    volumes: ["./site.conf:/etc/nginx/conf.d/default.conf:ro"]
    ports: ["8080:80"]
    depends_on: [php]
volumes:
  db:
