#!/bin/sh
# Options alone are for the server. The official image is compiled without the protected mode.
set -e
case $1 in -*) set -- redis-server "$@" ;; esac
[ "$1" = redis-server ] || exec "$@"
if [ "$(id -u)" = 0 ]; then
  chown -R redis .
  exec as-user redis "$0" "$@"
fi
umask 077
exec "$@" --protected-mode no
