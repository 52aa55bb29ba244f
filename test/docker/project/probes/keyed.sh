# Keys about the program, its user, its variables and its names.
. /probes/probe.sh
start keyed

echo "@ process: arguments after an entrypoint that replaces CMD = $#"
see 'process: a missing working_dir' 'pwd; owner .'
see 'users: a name in a linked /etc/passwd, with group_add' id
see 'variables: HOME of a user' 'echo $HOME'
see 'variables: of the image' 'echo $OF_IMAGE'
see 'variables: env_file' 'echo "[$OF_FILE][$QUOTED]" | tr " " _'
see 'variables: in the image, env_file and environment' 'echo $REPLACED'
see 'variables: passed from the shell' 'echo $OF_SHELL'
see 'variables: missing in the shell' 'echo ${UNSET-unset}'
see 'variables: empty' 'echo "[${EMPTY-unset}]"'
see 'variables: a number' 'echo $NUMBER'
see 'variables: several lines' 'echo "$LINES_OF_TEXT" | tr "\n" /'
see 'variables: interpolation' 'echo $INTERPOLATED'
see 'variables: only in .env' 'echo ${OF_DOTENV-unset}'
whether 'streams: a user can open /dev/stdout and /dev/stderr' '(: >> /dev/stdout && : >> /dev/stderr)'

see 'capabilities: effective and bounding of a user' 'status CapEff; status CapBnd'
see 'capabilities: user ids of a setuid program' 'status Uid setuid-cat'
see 'capabilities: of a file' 'status CapEff capable-cat'
see 'limits: ulimits with soft and hard' 'ulimit -Sn; ulimit -Hn'
see 'limits: ulimits with one number' 'ulimit -Sc; ulimit -Hc; ulimit -Ss; ulimit -Hs'
see 'limits: sysctls of the network' 'cat /proc/sys/net/core/somaxconn'
see 'limits: sysctls of IPC' 'cat /proc/sys/kernel/msgmax'
try 'limits: a port that sysctls reserve for root' 'httpd -p 80'

see 'files: a secret from a file' 'cat /run/secrets/of-file'
see 'files: a config from a file' 'owner /of-file; cat /of-file'

await all are up
eventually 'page the_peer'
see 'names: extra_hosts' 'grep extra.test /etc/hosts'
see 'names: host-gateway leads to the host' 'echo tell keyed finds its host | nc host.docker.internal 7000'
see 'names: links' 'page linked'
see 'names: name servers with dns' 'grep ^nameserver /etc/resolv.conf'
see 'names: an outside name with dns' 'addresses outside.test'
see 'names: an unknown name with dns' 'nslookup -type=a unknown.test. | grep -o NXDOMAIN'
see 'names: a service with dns' 'page the_peer'

eventually '[ $(wc -l < /tmp/checks) -ge 2 ]'
set -- $(cat /tmp/checks)
whether 'health: the first check waits for interval, without an exposed port' "[ $1 -ge 390 ]"
whether 'health: the second check waits for interval' "[ $(($2 - $1)) -ge 390 ]"
see 'health: user, folder, variable and terminal of a check' 'head -n 1 /tmp/check-context'
answered keyed
exit_when_told 42
