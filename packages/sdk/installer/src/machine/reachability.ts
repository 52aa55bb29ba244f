/**
 * Tests whether machines reach each other on the ports of agents and hypervisors, before any agent runs. It uses Perl,
 * which every Debian has, and leaves nothing behind.
 */
import { randomUUID } from 'node:crypto'
import { PassThrough } from 'node:stream'
import { parseHostPort } from '@hivemind/base'
import { type Machine, onEach } from './machine.ts'
import { quoted } from './ssh.ts'

export const AGENT_PORT = 7400
/** Applications need these between hypervisors: TCP for images and volumes, and UDP for their networks. */
export const TRANSFER_PORT = 7456
export const TUNNEL_PORT = 7457

export interface Link {
  /** The destination of a machine. */
  readonly from: string
  /** The destination of a new machine, or the ID of a member. */
  readonly to: string
  readonly address: string
  /** `filtered`: the address answers a ping, but the port does not answer. */
  readonly state: 'open' | 'filtered' | 'silent'
  /** The ports of hypervisors that are closed, such as `UDP 7457`. They are tested only on new machines. */
  readonly closed?: readonly string[]
}

/**
 * A listener that sends its argument as a greeting. That identifies it, since another host may have the same private
 * address. It prints the datagrams that arrive, and answers none: a firewall without state would drop an answer,
 * although it lets WireGuard through, which uses the same port at both ends.
 */
const LISTEN = String.raw`use IO::Socket::INET; use IO::Select;
$SIG{PIPE} = "IGNORE";
alarm 120;
sub serve { IO::Socket::INET->new(LocalPort => $_[0], Listen => 128, ReuseAddr => 1) }
$server = serve(${AGENT_PORT}) or die "port ${AGENT_PORT}: $!\n";
$transfer = serve(${TRANSFER_PORT});
$udp = IO::Socket::INET->new(LocalPort => ${TUNNEL_PORT}, Proto => "udp") or print "untested\n";
warn "listening\n";
while (@ready = IO::Select->new(\*STDIN, grep { $_ } $server, $transfer, $udp)->can_read) {
  ($socket) = grep { $_ != \*STDIN } @ready or exit;
  if ($socket == $udp) { $udp->recv($text, 99); print "$text\n" if index($text, $ARGV[0]) == 0 }
  else { $client = $socket->accept and print $client "$ARGV[0]\n" and close $client }
}`

/**
 * Takes the number of the sender, and then a host, a port and a greeting for each target. The last packet is an ICMP
 * echo request (RFC 792).
 */
const CONNECT = String.raw`use IO::Socket::IP; use IO::Select; use Socket;
sub answers { IO::Select->new($_[0])->can_read($_[1]) }
sub try_hypervisor {
  $udp = IO::Socket::IP->new(PeerHost => $host, PeerPort => ${TUNNEL_PORT}, Proto => "udp");
  for (1 .. 4) { $udp and $udp->send("$greeting $sender $host"); select undef, undef, undef, 0.1 }
  print "$index transfers\n" if IO::Socket::IP->new(PeerHost => $host, PeerPort => ${TRANSFER_PORT}, Timeout => 4);
}
$sender = shift;
for ($index = 0; ($host, $port, $greeting) = splice @ARGV, 0, 3; $index++) {
  next if fork;
  alarm 30;
  $tcp = IO::Socket::IP->new(PeerHost => $host, PeerPort => $port, Timeout => 4);
  if ($tcp && ($greeting eq "" || answers($tcp, 10) && <$tcp> eq "$greeting\n")) {
    print "$index open\n";
    try_hypervisor if $greeting ne "";
    exit;
  }
  socket($icmp, AF_INET, SOCK_RAW, 1) && connect($icmp, pack_sockaddr_in(0, inet_aton($host) || exit)) or exit;
  send $icmp, pack("n4", 0x0800, 0xf7ff, 0, 0), 0;
  print "$index filtered\n" if answers($icmp, 2) && sysread $icmp, $reply, 64;
  exit;
}
1 while wait > 0`

/** What one machine has tried, and what `CONNECT` has printed there. */
interface Attempt {
  readonly from: string
  readonly sender: string
  readonly targets: ReadonlyArray<Readonly<Record<'to' | 'host' | 'greeting', string>>>
  readonly lines: readonly string[]
}

/** Let each machine connect to all addresses of the new ones, and each new one also to the members. */
export async function probeLinks(
  machines: readonly Machine[],
  members: ReadonlyArray<{ readonly id: string; readonly addresses: readonly string[] }>
): Promise<Link[]> {
  const listeners = machines
    .filter(({ survey }) => survey.agent === null && !survey.listeners.has(AGENT_PORT))
    .map(machine => ({ machine, greeting: randomUUID(), input: new PassThrough() }))
  if (listeners.length === 0) return []
  const ofNew = listeners.flatMap(({ machine: { destination: to, survey }, greeting }) =>
    survey.addresses.map(host => ({ to, host, port: AGENT_PORT, greeting }))
  )
  const ofMembers = members.flatMap(({ id: to, addresses }) =>
    addresses.map(address => ({ to, ...parseHostPort(address), greeting: '' }))
  )
  const running: Array<Promise<unknown>> = []
  /** What each listener has printed, by its greeting. */
  const heard = new Map<string, readonly string[]>()
  let attempts: readonly Attempt[]
  try {
    await onEach(
      listeners,
      async ({ machine, greeting, input }) =>
        await new Promise((resolve, reject) => {
          const onLine = (line: string): void => {
            if (line === 'listening') resolve(null)
          }
          running.push(
            machine
              .run(`exec perl -e ${quoted(LISTEN, greeting)}`, { input, onLine })
              .then(output => resolve(heard.set(greeting, output.toString().split('\n'))), reject)
          )
        })
    )
    attempts = await onEach(machines, async machine => {
      const { destination: from, survey } = machine
      const sender = String(machines.indexOf(machine))
      const targets = [...ofNew.filter(({ to }) => to !== from), ...(survey.agent === null ? ofMembers : [])]
      const words = targets.flatMap(({ host, port, greeting }) => [host, String(port), greeting])
      const lines = (await machine.run(`perl -e ${quoted(CONNECT, '--', sender, ...words)}`)).toString().split('\n')
      return { from, sender, targets, lines }
    })
  } finally {
    for (const { input } of listeners) input.end()
    await Promise.all(running)
  }
  return attempts.flatMap(({ from, sender, targets, lines }) =>
    targets.map(({ to, host, greeting }, index): Link => {
      const state = (['open', 'filtered'] as const).find(one => lines.includes(`${index} ${one}`)) ?? 'silent'
      const datagrams = heard.get(greeting)
      const closed =
        state !== 'open' || datagrams === undefined
          ? []
          : [
              ...(lines.includes(`${index} transfers`) ? [] : [`TCP ${TRANSFER_PORT}`]),
              ...(datagrams.includes(`${greeting} ${sender} ${host}`) || datagrams.includes('untested')
                ? []
                : [`UDP ${TUNNEL_PORT}`])
            ]
      return { from, to, address: host, state, closed }
    })
  )
}
