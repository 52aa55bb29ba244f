# Keys under "deploy", in an internal network.
. /probes/probe.sh

see 'limits: memory in deploy' memory_limit
see 'limits: cpus in deploy' cpu_quota
see 'limits: pids in deploy' pids_limit
see 'capabilities: cap_drop of all' 'status CapEff; status CapBnd'
try 'capabilities: root without any reads a file of a user' 'cat /seeded/file'
see 'networks: default routes in an internal network' 'ip route | grep -c ^default'
eventually 'page back-peer'
see 'names: an alias in an internal network' 'page back-peer'
see 'names: addresses of a service that has a second network' 'addresses the_peer | wc -l'
answered inner
idle
