/** The files of the demo guest besides its programs: shell scripts for BusyBox. Pure. */

/** `/state` has the two numbers, and so has the first line of the first disk, which needs no file system. */
const START = `#!/bin/sh
mount -t devtmpfs dev /dev
mount -t proc proc /proc
mount -t sysfs sys /sys
for module in /modules/*.ko; do insmod $module; done

for word in $(cat /proc/cmdline); do
  case $word in ip=*) address=\${word#ip=} ;; esac
done
ifconfig lo 127.0.0.1
if [ -n "$address" ]; then
  # ADDRESS::GATEWAY:NETMASK:NAME:DEVICE:off
  IFS=: read -r ip server gateway mask name device rest <<END
$address
END
  ifconfig \${device:-eth0} $ip netmask \${mask:-255.255.255.0} up
  [ -z "$gateway" ] || route add default gw $gateway
  hostname \${name:-guest}
fi

boots=0 writes=0
for disk in /dev/vda /dev/sda; do
  [ -b $disk ] || continue
  # A disk with something else stays as it is.
  case $(head -c 9 $disk | tr '\\0' '-') in
    demo-disk) read -r mark boots writes < $disk; echo $disk > /disk ;;
    ---------) echo $disk > /disk ;;
  esac
  break
done
echo "$((boots + 1)) $writes" > /state
/save
httpd -h /www
acpid
`

const SAVE = `#!/bin/sh
[ -f /disk ] || exit 0
read -r boots writes < /state
printf 'demo-disk %10d %10d\\n' $boots $writes | dd of=$(cat /disk) conv=notrunc,fsync 2>/dev/null
`

const ANSWER = `#!/bin/sh
if [ "$REQUEST_METHOD" = POST ]; then
  until mkdir /lock 2>/dev/null; do usleep 10000; done
  read -r boots writes < /state
  echo "$boots $((writes + 1))" > /state.new
  mv /state.new /state
  /save
  rmdir /lock
fi
read -r boots writes < /state
printf 'Content-Type: application/json\\r\\n\\r\\n'
printf '{"name":"%s","boots":%d,"writes":%d}\\n' "$(hostname)" $boots $writes
`

const PROCESSES = `::sysinit:/start
ttyS0::respawn:-/bin/sh
::ctrlaltdel:/bin/reboot
`

/** By path. */
export const GUEST_FILES: Readonly<Record<string, string>> = {
  'init': '#!/bin/sh\nexec /bin/busybox init\n',
  'start': START,
  'save': SAVE,
  'etc/inittab': PROCESSES,
  'etc/acpi/PWRF/00000080': '#!/bin/sh\npoweroff\n',
  'www/cgi-bin/index.cgi': ANSWER,
  // Directories that programs need.
  'dev/.keep': '', 'proc/.keep': '', 'sys/.keep': '', 'tmp/.keep': '', 'var/log/.keep': '', 'var/run/.keep': ''
}
