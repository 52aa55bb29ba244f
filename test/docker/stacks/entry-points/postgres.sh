#!/bin/sh
# A new database runs its init scripts on a temporary server, which listens only on the socket.
set -e
[ "$1" = postgres ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  chown -R postgres "$PGDATA" /var/run/postgresql
  chmod 700 "$PGDATA"
  exec as-user postgres "$0" "$@"
fi
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  echo "${POSTGRES_PASSWORD:?}" | initdb --username=postgres --pwfile=/dev/stdin --encoding=UTF8
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >> "$PGDATA/postgresql.conf"
  pg_ctl --wait --timeout=600 --options="-c listen_addresses=''" start
  [ "${POSTGRES_DB:=postgres}" = postgres ] || createdb "$POSTGRES_DB"
  for script in /docker-entrypoint-initdb.d/*; do
    case $script in
      *.sh) . "$script" ;;
      *.sql) psql -v ON_ERROR_STOP=1 --file="$script" "$POSTGRES_DB" ;;
    esac
  done
  pg_ctl --wait --timeout=600 --mode=fast stop
fi
exec "$@"
