/**
 * Finds sessions whose clients are gone, as after a change of their address.
 *
 * The proxy's kernel sends TCP keep-alives (RFC 9293 3.8.4) for some seconds, and the client's kernel answers them. So
 * an idle, busy or stopped ssh is alive, whatever sshd's settings were when its session began. The probes have no
 * payload, and count towards no quota. While data waits to be sent, TCP's own retransmissions and window probes take
 * their place.
 */
import { spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { connectionName, listSockets, PERL } from '../accounting/socket-counters.ts'
import { type Connection, startTimeOf } from '../sessions.ts'

/** How long a client has to answer. A login waits this long, so it is far below the default of `loginSeconds`. */
const SILENCE_MS = 8_000
const POLL_MS = 400
/** A single packet may be lost, or still be on its way over a slow link. */
const UNANSWERED_MIN = 2

/** What the kernel knows about a connection. */
export interface Traffic {
  /** Segments that have arrived, also those without data. */
  readonly received: number
  /** Retransmissions or probes since the last answer. */
  readonly unanswered: number
}

/** @param line - of `ss --info --options` */
export const trafficOf = (line: string): Traffic => ({
  received: Number(/ segs_in:(\d+)/.exec(line)?.[1]),
  unanswered: Number(/ timer:\([^,]*,[^,]*,(\d+)\)/.exec(line)?.[1] ?? 0)
})

/**
 * Silence alone shows nothing: a client that does not read is probed only rarely.
 *
 * @param samples - the oldest first
 */
export function judge(samples: readonly Traffic[]): 'alive' | 'dead' | 'unknown' {
  if (samples.some(({ received }) => received !== samples[0]?.received)) return 'alive'
  return samples.some(({ unanswered }) => unanswered >= UNANSWERED_MIN) ? 'dead' : 'unknown'
}

/**
 * Has sockets probed every second until stdin ends, and then restores their settings. Node cannot set these options
 * without having the kernel close a silent connection. An argument is `-` for the next descriptor from 3 on, or a
 * process whose stdin is borrowed with pidfd_getfd(2). Where that is not permitted, only sshd's keep-alives are left.
 */
const PROBE = `my ($next, @before) = (3);
my ($TCP, $IDLE, $INTERVAL, $COUNT, $pidfd_open, $pidfd_getfd) = (6, 4, 5, 6, 434, 438);
for my $pid (@ARGV) {
  my $fd = $pid eq '-' ? $next++ : syscall($pidfd_getfd, syscall($pidfd_open, $pid + 0, 0), 0, 0);
  $fd >= 0 && open(my $socket, '<&=', $fd) or next;
  for ([$COUNT, 127], [$INTERVAL, 1], [$IDLE, 1]) {
    unshift @before, [$socket, $_->[0], getsockopt($socket, $TCP, $_->[0])];
    setsockopt($socket, $TCP, $_->[0], $_->[1]);
  }
}
<STDIN>;
setsockopt($_->[0], $TCP, $_->[1], $_->[2]) for @before;`

/**
 * Resolves as soon as all clients have answered.
 *
 * @param sockets - by the pid of their session; those of an earlier listener are missing
 * @returns the sessions whose clients have answered nothing for `SILENCE_MS`
 */
export async function findDead<One extends Connection>(
  sessions: readonly One[],
  sockets: ReadonlyMap<number, Socket>
): Promise<readonly One[]> {
  const running = sessions.filter(isRunning)
  const prober = spawn(PERL, ['-e', PROBE, '--', ...running.map(({ pid }) => (sockets.has(pid) ? '-' : String(pid)))], {
    stdio: ['pipe', 'ignore', 'inherit', ...running.flatMap(({ pid }) => sockets.get(pid) ?? [])]
  })
  const ended = new Promise(resolve => prober.on('close', resolve).on('error', resolve))
  try {
    return await watch(running)
  } finally {
    prober.stdin?.destroy()
    await ended // The next prober must find the original settings.
  }
}

const isRunning = ({ pid, start }: Connection): boolean => startTimeOf(pid) === start

async function watch<One extends Connection>(sessions: readonly One[]): Promise<readonly One[]> {
  const silent = new Map(sessions.map((session): [One, Traffic[]] => [session, []]))
  const ports = new Set(sessions.map(({ local }) => Number(local.split(' ')[1])))
  let lines = await listSockets(ports)
  const endMs = performance.now() + SILENCE_MS
  while (true) {
    for (const [session, samples] of silent) {
      const line = lines.get(connectionName(session.local, session.remote))
      if (line !== undefined) samples.push(trafficOf(line))
      if (judge(samples) === 'alive' || !isRunning(session)) silent.delete(session)
    }
    if (silent.size === 0 || performance.now() >= endMs) break
    await delay(POLL_MS)
    lines = await listSockets(ports)
  }
  return [...silent].filter(([, samples]) => judge(samples) === 'dead').map(([session]) => session)
}
