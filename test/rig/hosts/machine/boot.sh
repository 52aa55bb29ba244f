#!/bin/bash
# The first process of a machine, in namespaces of its own: boot.sh NAME FOLDER DISK COMMAND...
set -eu
name=$1 folder=$2 disk=$3
shift 3

# This namespace began with a copy of every mount, which would keep the disks of other machines and tests busy.
findmnt --raw --noheadings --output TARGET | tac | while read -r point; do
  case "$disk/ $folder/ $0 $1" in *"$point/"*) continue ;; esac
  case $point in /tmp/* | /dev/shm/* | /run/* | */.tap/*) umount --lazy --no-mtab "$point" || true ;; esac
done

hostname "$name"
echo 0 > /proc/sys/net/ipv4/ip_forward
mount -t tmpfs -o mode=755 run /run
cat /proc/sys/kernel/random/uuid > /run/boot_id
mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
mkdir /run/etc /run/etc-work
echo 'nameserver 127.0.0.1' > /run/etc/resolv.conf
if [ -e "$folder/clock.so" ]; then
  cp "$folder/clock.so" /run
  touch /run/clock-offset
  mount --bind "$folder/$name.clock" /run/clock-offset
  echo /run/clock.so > /run/etc/ld.so.preload
fi
mount -t overlay etc -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/etc-work /etc

# What packaging/hivemind.service does, except that a fault can hold the restart back.
# A line in /run/start stands for `systemctl start`.
mkfifo /run/start
while :; do
  while [ -e "$folder/$name.held" ]; do sleep 1; done
  "$@" &
  echo $! > /run/agent.pid
  code=0
  wait $! || code=$?
  case $code in 0 | 2 | 78 | 79) read -r _ < /run/start ;; esac
  sleep 2
done >&2 &
echo booted

# The machine ends with the run, even if that is killed.
read -r _
