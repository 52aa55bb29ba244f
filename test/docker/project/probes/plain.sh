# A service with no key but its image.
. /probes/probe.sh
start plain
[ "$run" = 1 ] || idle

see 'streams: stdin' 'readlink /proc/1/fd/0'
see 'streams: stdout and stderr' 'stat -L -c %F /proc/1/fd/1 /proc/1/fd/2'
whether 'streams: stdout and stderr are one' '[ /proc/1/fd/1 -ef /proc/1/fd/2 ]'
see 'streams: bytes until the end of stdin' 'timeout 60 wc -c'
try 'streams: opening /dev/tty' ': < /dev/tty'
see 'streams: inherited descriptors' 'ls /proc/self/fd'
echo 'to stderr' >&2

see 'variables: names' 'tr "\0" "\n" < /proc/1/environ | cut -d = -f 1 | sort'
see 'variables: PATH' 'echo $PATH'
see 'variables: HOME of root' 'echo $HOME'
whether 'variables: HOSTNAME is the host name' 'tr "\0" "\n" < /proc/1/environ | grep -qx "HOSTNAME=$(hostname)"'
see 'process: id, parent, group and session' 'cut -d " " -f 1,4-6 /proc/$$/stat'
see 'process: folder' pwd
see 'process: umask' umask
see 'signals: blocked' 'status SigBlk'
see 'signals: SIGPIPE ends a program' 'sh -c "kill -PIPE \$\$"; echo $?'
see 'users: by default' id

for set in Eff Prm Bnd Inh Amb; do see "capabilities: Cap$set of root" "status Cap$set"; done
see 'capabilities: NoNewPrivs' 'status NoNewPrivs'
see 'capabilities: Seccomp' 'status Seccomp'
try 'capabilities: chown' 'touch /tmp/file && chown 5:5 /tmp/file'
try 'capabilities: chroot' 'chroot / true'
try 'capabilities: su' 'su app -c true'
try 'capabilities: ping' 'ping -c 1 127.0.0.1'
try 'capabilities: mount' 'mount -t tmpfs tmpfs /seeded'
try 'capabilities: setting the host name' 'hostname other'
try 'capabilities: adding an address' 'ip address add 192.0.2.1/32 dev lo'
try 'capabilities: a user namespace' 'unshare -U true'
try 'capabilities: making and using a null device' 'mknod /null c 1 3 && echo > /null'
see 'system calls: name_to_handle_at' 'system_call 303 264'
see 'system calls: process_vm_readv' 'system_call 310 270'
see 'system calls: memfd_create' 'system_call 319 279'
see 'system calls: personality' 'system_call 135 92'
see 'system calls: keyctl' 'system_call 250 219'
see 'system calls: bpf' 'system_call 321 280'

see 'limits: memory by default' memory_limit
see 'limits: CPU by default' cpu_quota
see 'limits: processes by default' pids_limit
whether 'limits: the soft limit of open files is the hard one' '[ "$(ulimit -Sn)" = "$(ulimit -Hn)" ]'
see 'limits: KiB of /dev/shm' 'size_kib /dev/shm'
see 'limits: lowest port of other users' 'cat /proc/sys/net/ipv4/ip_unprivileged_port_start'
see 'limits: groups that may ping' 'cat /proc/sys/net/ipv4/ping_group_range'

for path in /proc /proc/sys /sys /dev /dev/pts /dev/shm /dev/mqueue /sys/firmware; do
  see "mounts: $path" "mounted $path"
done
# The link "core" depends on the kernel.
see 'files: /dev' 'ls /dev | grep -vx core'
see 'files: owners of /, /tmp and /dev/shm' 'owner / /tmp /dev/shm'
whether 'files: /.dockerenv' '[ -f /.dockerenv ]'
see 'files: /etc' 'ls /etc'
see 'files: /etc/mtab' 'readlink /etc/mtab'
see 'files: owners of hosts, hostname and resolv.conf' 'owner /etc/hosts /etc/hostname /etc/resolv.conf'
see 'files: /etc/hosts' 'sed "s/^$(hostname -i)\s*$(hostname)$/ADDRESS HOST/" /etc/hosts'
whether 'files: /etc/hostname has the host name' '[ "$(cat /etc/hostname)" = "$(hostname)" ]'
try 'files: writing to hosts and resolv.conf' 'echo >> /etc/hosts && echo >> /etc/resolv.conf'

await all are up
eventually 'page the_peer && [ $(addresses scaled | wc -l) = 2 ]'
whether 'names: the host name is twelve hexadecimal digits' 'hostname | grep -qE "^[0-9a-f]{12}$"'
whether 'names: the resolver knows the host name' '[ "$(addresses "$(hostname)")" = "$(hostname -i)" ]'
whether 'names: a service finds itself' '[ "$(addresses plain)" = "$(hostname -i)" ]'
see 'names: name servers' 'grep ^nameserver /etc/resolv.conf'
see 'names: a service' 'page the_peer'
see 'names: a service in capitals' 'page THE_PEER'
see 'names: a service at 127.0.0.11' 'page "$(addresses the_peer 127.0.0.11)"'
try 'names: 127.0.0.11 by TCP' 'nc 127.0.0.11 53 -e true'
whether 'names: asking for IPv6 is an error' 'nslookup -type=aaaa the_peer. 2>&1 | grep -qE "NXDOMAIN|SERVFAIL|REFUSED"'
see 'names: container_name' 'page named-peer'
see 'names: hostname of another service' 'page peer-host'
see 'names: an alias' 'page peer.example.test'
see 'names: addresses of PROJECT-SERVICE-1' 'addresses suite-keyed-1 | wc -l'
see 'names: addresses of two replicas' 'addresses scaled | wc -l'
see 'names: addresses of an alias in another network' 'addresses back-peer | wc -l'
see 'names: addresses of a service in another network' \
  'addresses inner-service-whose-name-has-more-than-forty-characters | wc -l'
see 'networks: devices by default' devices
see 'networks: default routes' 'ip route | grep -c ^default'
answered plain
exit_when_told 1
