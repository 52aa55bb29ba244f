#!/bin/sh
# Templates become configuration files, with the values of the variables that they name.
set -e
for template in /etc/nginx/templates/*.template; do
  [ "$1" = nginx ] && [ -f "$template" ] || continue
  awk '{ for (name in ENVIRON) gsub("[$][{]" name "[}]", ENVIRON[name]); print }' "$template" \
    > "/etc/nginx/conf.d/$(basename "$template" .template)"
done
exec "$@"
