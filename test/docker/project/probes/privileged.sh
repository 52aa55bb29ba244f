. /probes/probe.sh

see 'capabilities: Seccomp with privileged' 'status Seccomp'
try 'capabilities: mount with privileged' 'mount -t tmpfs tmpfs /seeded'
try 'capabilities: adding an address with privileged' 'ip address add 192.0.2.1/32 dev lo'
see 'mounts: /sys with privileged' 'mounted /sys'
whether 'files: devices of the host with privileged' '[ -c /dev/loop-control ]'
answered privileged
idle
