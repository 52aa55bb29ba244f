#!/bin/sh
# A new database gets its accounts on a temporary server, which listens only on the socket.
set -e
[ "$1" = mariadbd ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  chown -R mysql: /var/lib/mysql /run/mysqld
  exec as-user mysql "$0" "$@"
fi
if [ ! -d /var/lib/mysql/mysql ]; then
  mariadb-install-db --datadir=/var/lib/mysql --rpm --auth-root-authentication-method=normal --skip-test-db
  "$@" --skip-networking &
  until mariadb -uroot -e 'DO 1' 2> /dev/null; do kill -0 $!; sleep 1; done
  mariadb -uroot << SQL
    CREATE DATABASE $MARIADB_DATABASE;
    GRANT ALL ON $MARIADB_DATABASE.* TO '$MARIADB_USER'@'%' IDENTIFIED BY '$MARIADB_PASSWORD';
    SET PASSWORD = PASSWORD('${MARIADB_ROOT_PASSWORD:?}');
SQL
  kill $!
  wait
fi
exec "$@"
