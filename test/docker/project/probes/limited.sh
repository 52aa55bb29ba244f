# Keys that take something away. It has no network, and so no witness.
. /probes/probe.sh

whether 'streams: tty makes all three a terminal' '[ -t 0 ] && [ -t 1 ] && [ -t 2 ]'
see 'variables: TERM with tty' 'echo $TERM'
see 'users: a number without an account' 'id; echo $HOME'
see 'process: parent with init' 'echo $PPID'
orphan=$(sh -c 'sleep 1 > /dev/null & echo $!')
whether 'process: init reaps an orphan' 'eventually "[ ! -e /proc/$orphan ]"'
see 'capabilities: cap_drop' 'status CapBnd'
see 'capabilities: user ids of a setuid program with no-new-privileges' 'status Uid setuid-cat'
see 'limits: mem_limit' memory_limit
see 'limits: cpus' cpu_quota
see 'limits: pids_limit' pids_limit
see 'limits: shm_size' 'size_kib /dev/shm'
try 'mounts: writing with read_only' 'mkdir /folder'
try 'mounts: writing to tmpfs and /dev/shm with read_only' 'touch /tmp/file /dev/shm/file'
see 'mounts: tmpfs' 'mounted /tmp; owner /tmp'
see 'mounts: tmpfs with exec, mode and uid' 'mounted /sized; owner /sized'
see 'mounts: KiB of tmpfs in both forms' 'size_kib /sized; size_kib /long'
see 'networks: devices with network_mode none' devices
try 'networks: a user listens on port 80' 'httpd -p 80'
answered limited
idle
