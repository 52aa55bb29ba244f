#!/bin/sh
# An empty volume gets a copy of WordPress, and settings that read the environment.
set -e
if [ ! -e index.php ]; then
  tar -c -C /usr/src/wordpress . | tar -x
  chown -hR www-data: .
fi
[ -s wp-config.php ] || cat > wp-config.php << 'PHP'
<?php
foreach (['DB_HOST', 'DB_NAME', 'DB_USER', 'DB_PASSWORD'] as $name) define($name, getenv("WORDPRESS_$name"));
$table_prefix = 'wp_';
eval(getenv('WORDPRESS_CONFIG_EXTRA'));
require_once ABSPATH . 'wp-settings.php';
PHP
exec "$@"
