#!/bin/sh
# as-user USER COMMAND...: becomes the command, as gosu does.
user=$1
shift
exec start-stop-daemon -S -c "$user" -p /none -a /bin/env -- "$@"
