services:
  db:
    image: mariadb
    environment: { MARIADB_ROOT_PASSWORD: example, MARIADB_DATABASE: blog, MARIADB_USER: blog, MARIADB_PASSWORD: example }
    volumes: ["data:/var/lib/mysql"]
    healthcheck: { test: mariadb -h 127.0.0.1 -ublog -p$$MARIADB_PASSWORD -e 'DO 1', interval: 10s, retries: 10 }
    restart: always
  wordpress:
    image: wordpress
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_NAME: blog
      WORDPRESS_DB_USER: blog
      WORDPRESS_DB_PASSWORD: example
      WORDPRESS_CONFIG_EXTRA: define('WP_HTTP_BLOCK_EXTERNAL', true); define('DISABLE_WP_CRON', true);
    volumes: ["html:/var/www/html"]
    restart: always
    depends_on:
      db: { condition: service_healthy }
  web:
    image: nginx
    volumes: ["html:/var/www/html:ro", "./site.conf:/etc/nginx/conf.d/default.conf:ro"]
    healthcheck: { test: "wget -qO /dev/null http://127.0.0.1/wp-admin/install.php", interval: 10s, retries: 10 }
    depends_on: [wordpress]
  client:
    image: nginx
    command:
      - sh
      - -ec
      - |
        form='weblog_title=Blog&user_name=ann&admin_email=ann@example.com&admin_password=example&admin_password2=example'
        wget -qO- --post-data "$$form" 'http://web/wp-admin/install.php?step=2' | grep '<h1>'
        wget -qO- 'http://web/?feed=rss2' | grep '<title>'
    deploy: { mode: replicated-job }
    depends_on:
      web: { condition: service_healthy }
volumes:
  data:
  html:
