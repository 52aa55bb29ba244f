/**
 * Tests whether machines reach each other on the port of agents, before any agent runs. It uses Perl, which every
 * Debian has, and leaves nothing behind.
 */
import { randomUUID } from 'node:crypto'
import { PassThrough } from 'node:stream'
import { parseHostPort } from '@hivemind/base'
import { type Machine, onEach } from './machine.ts'
import { quoted } from './ssh.ts'

export const AGENT_PORT = 7400

export interface Link {
  /** The destination of a machine. */
  readonly from: string
  /** The destination of a new machine, or the ID of a member. */
  readonly to: string
  readonly address: string
  /** `filtered`: the address answers a ping, but the port does not answer. */
  readonly state: 'open' | 'filtered' | 'silent'
}

/**
 * A listener that sends its argument as a greeting. That identifies it, since another host may have the same private
 * address.
 */
const LISTEN = String.raw`use IO::Socket::INET; use IO::Select;
$SIG{PIPE} = "IGNORE";
alarm 120;
$server = IO::Socket::INET->new(LocalPort => ${AGENT_PORT}, Listen => 128, ReuseAddr => 1)
  or die "port ${AGENT_PORT}: $!\n";
warn "listening\n";
while (@ready = IO::Select->new(\*STDIN, $server)->can_read) {
  exit if grep { $_ != $server } @ready;
  $client = $server->accept and print $client "$ARGV[0]\n" and close $client;
}`

/** Takes a host, a port and a greeting for each target. The packet is an ICMP echo request (RFC 792). */
const CONNECT = String.raw`use IO::Socket::IP; use IO::Select; use Socket;
sub answers { IO::Select->new($_[0])->can_read($_[1]) }
for ($index = 0; ($host, $port, $greeting) = splice @ARGV, 0, 3; $index++) {
  next if fork;
  alarm 30;
  $tcp = IO::Socket::IP->new(PeerHost => $host, PeerPort => $port, Timeout => 4);
  if ($tcp && ($greeting eq "" || answers($tcp, 10) && <$tcp> eq "$greeting\n")) { print "$index open\n"; exit }
  socket($icmp, AF_INET, SOCK_RAW, 1) && connect($icmp, pack_sockaddr_in(0, inet_aton($host) || exit)) or exit;
  send $icmp, pack("n4", 0x0800, 0xf7ff, 0, 0), 0;
  print "$index filtered\n" if answers($icmp, 2) && sysread $icmp, $reply, 64;
  exit;
}
1 while wait > 0`

/** Let each machine connect to all addresses of the new ones, and each new one also to the members. */
export async function probeLinks (
  machines: readonly Machine[], members: ReadonlyArray<{ readonly id: string, readonly addresses: readonly string[] }>
): Promise<Link[]> {
  const listeners = machines.filter(({ survey }) => survey.agent === null && !survey.listeners.has(AGENT_PORT))
    .map(machine => ({ machine, greeting: randomUUID(), input: new PassThrough() }))
  if (listeners.length === 0) return []
  const ofNew = listeners.flatMap(({ machine: { destination: to, survey }, greeting }) =>
    survey.addresses.map(host => ({ to, host, port: AGENT_PORT, greeting })))
  const ofMembers = members.flatMap(({ id: to, addresses }) =>
    addresses.map(address => ({ to, ...parseHostPort(address), greeting: '' })))
  const running: Array<Promise<unknown>> = []
  try {
    await onEach(listeners, async ({ machine, greeting, input }) => await new Promise((resolve, reject) => {
      const onLine = (line: string): void => { if (line === 'listening') resolve(null) }
      running.push(machine.run(`exec perl -e ${quoted(LISTEN, greeting)}`, { input, onLine }).then(resolve, reject))
    }))
    return (await onEach(machines, async machine => {
      const { destination: from, survey } = machine
      const targets = [...ofNew.filter(({ to }) => to !== from), ...survey.agent === null ? ofMembers : []]
      const words = targets.flatMap(({ host, port, greeting }) => [host, String(port), greeting])
      const lines = (await machine.run(`perl -e ${quoted(CONNECT, '--', ...words)}`)).toString().split('\n')
      return targets.map(({ to, host: address }, index): Link => ({
        from, to, address,
        state: (['open', 'filtered'] as const).find(state => lines.includes(`${index} ${state}`)) ?? 'silent'
      }))
    })).flat()
  } finally {
    for (const { input } of listeners) input.end()
    await Promise.all(running)
  }
}
