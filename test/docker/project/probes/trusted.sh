# Rights that only an admin gives.
. /probes/probe.sh

see 'capabilities: cap_add after cap_drop of all' 'status CapEff'
see 'capabilities: Seccomp when unconfined' 'status Seccomp'
see 'files: devices' 'stat -c "%F %t:%T" /dev/passed'
try 'files: opening one of devices' ': <> /dev/passed'
see 'limits: pids_limit above the default' pids_limit
see 'limits: memlock' 'ulimit -Sl; ulimit -Hl'
see 'networks: address with network_mode host' 'ip -4 address show eth0 | grep -o "inet \S*"'
see 'networks: loopback with network_mode host' 'page 127.0.0.1:5000/v2'
see 'mounts: a host path' 'cat /host/bound/file'
see 'mounts: a missing host path' 'stat -c %F /new; owner /new'
try 'mounts: writing to a read-only host path' 'touch /new/file'
see 'mounts: a bind of driver_opts' 'cat /bound/file'
see 'mounts: an external volume that a removed project has left' 'cat /left/file'
touch /host/written /bound/written
answered trusted
idle
