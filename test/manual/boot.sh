#!/bin/bash
# The first process of a machine: boot.sh NAME FOLDER. FOLDER has its disk, and its own files in /etc and /usr/local.
set -eu
name=$1 folder=$2

hostname "$name"
mount -t tmpfs changes "$folder/changes"
for top in /etc /opt /srv /usr/local /var/lib /var/log; do
  mkdir -p "$folder/changes/upper$top" "$folder/changes/work$top"
  if [ -d "$folder/files$top" ]; then cp -a "$folder/files$top/." "$folder/changes/upper$top"; fi
  mount -t overlay changes -o "lowerdir=$top,upperdir=$folder/changes/upper$top,workdir=$folder/changes/work$top" $top
done
mount -t tmpfs -o mode=755 run /run
mkdir -p /var/lib/hivemind
mount --bind "$folder/disk" /var/lib/hivemind
echo booted

# What packaging/hivemind.service does, once the machine has its network.
read -r _
if [ "$name" != laptop ]; then
  until hivemind agent run --standby --data-dir /var/lib/hivemind; do
    case $? in 2 | 78 | 79) break ;; esac
    sleep 2
  done > /var/lib/hivemind/agent.log 2>&1 &
fi

# The machine ends with the test, even if that is killed.
read -r _
