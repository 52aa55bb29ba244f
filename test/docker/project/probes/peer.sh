# The service that the others look for.
. /probes/probe.sh
start peer
mkdir /www && echo peer > /www/index.html
httpd -p 80 -h /www
httpd -p 127.0.0.1:81 -h /www
perl -e 'socket S, 2, 2, 0; bind S, pack "S n x12", 2, 53; send S, $text, 0, $from while $from = recv S, $text, 99, 0' &

echo "@ process: words of a command = $(printf '[%s]' "$@")"
see 'names: hostname' hostname
see 'networks: devices in two networks' devices
see 'files: a secret from a variable, with owner and mode' 'owner /run/secrets/owned; cat /run/secrets/owned'
see 'files: a config with content and target' 'owner /etc/inline.conf; cat /etc/inline.conf'
await all are up
inner=inner-service-whose-name-has-more-than-forty-characters
eventually '[ $(addresses $inner | wc -l) = 2 ]'
see 'names: addresses of a long name with deploy.replicas' 'addresses $inner | wc -l'
whether 'health: checks go on after more failures than retries in start_period' '[ $(wc -l < /tmp/checks) -gt 2 ]'
answered peer
idle
