# It has the network of the peer.
. /probes/probe.sh
start sidecar
[ "$run" = 1 ] || idle

see 'users: a user and a group' id
see 'streams: stdin with stdin_open' 'stat -L -c %F /proc/1/fd/0'
whether 'streams: stdin ends with stdin_open' 'timeout 2 cat'
await all are up
eventually 'page 127.0.0.1:81 && addresses plain | grep .'
see 'networks: loopback with network_mode service' 'page 127.0.0.1:81'
see 'networks: devices with network_mode service' devices
see 'names: host name with network_mode service' hostname
see 'names: addresses of a service with network_mode service' 'addresses plain | wc -l'
whether 'health: another check follows one that hangs' 'eventually "[ \$(wc -l < /tmp/checks) -ge 2 ]"'
whether 'health: a check is killed after timeout' 'eventually "! grep sleep /proc/$(cat /tmp/hanging)/cmdline"'
answered sidecar
exit_when_told 0
