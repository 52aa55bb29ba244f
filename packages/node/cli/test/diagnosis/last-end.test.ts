/** What the traces of an agent say about its end. `test/faults/ended-agent.test.ts` ends a real one. */
import t from 'tap'
import { explainEnd, type Traces } from '../../src/agent/last-end.ts'

const entry = (at: number, level: string, msg: string, more = {}): string =>
  JSON.stringify({ level, time: new Date(at).toISOString(), ...more, msg })

const STARTED = entry(2_000, 'info', 'agent started')
const fatalAt = (at: number): string => entry(at, 'fatal', 'internal error', { error: 'TypeError: x\n    at y' })
const oomOf = (pid: number): string =>
  `[ 9.1] Memory cgroup out of memory: Killed process ${pid} (node) total-vm:1kB, anon-rss:1kB`
const UNEXPLAINED = 'the agent, pid 70, was killed or has crashed, and logged no reason'

const CASES: ReadonlyArray<readonly [string, readonly string[], Partial<Traces>, string | undefined]> = [
  ['a fatal error is quoted without its stack', [STARTED, fatalAt(3_000)], {}, 'the agent has ended: TypeError: x'],
  ['a fatal error of an earlier run does not count', [fatalAt(500)], {}, UNEXPLAINED],
  ['an error that was printed before the last start does not count', ['error: old', STARTED], {}, UNEXPLAINED],
  [
    'a full heap is quoted',
    [STARTED, 'FATAL ERROR: JavaScript heap out of memory', ' 1: 0xe1 node::Abort()'],
    {},
    'the agent has ended: JavaScript heap out of memory'
  ],
  [
    'an error before the first entry is quoted',
    ['error: Error: EACCES: permission denied', '    at y'],
    { pidFile: null },
    'the agent has ended: Error: EACCES: permission denied'
  ],
  [
    'the output of a role does not count',
    [STARTED, entry(3_000, 'info', 'agent stops', { stream: 'stdout' })],
    { pidFile: null },
    undefined
  ],
  [
    'a stop has its time and reason',
    [STARTED, entry(3_000, 'info', 'agent stops', { reason: 'SIGTERM' })],
    { pidFile: null },
    'the agent was stopped at 1970-01-01T00:00:03.000Z (SIGTERM)'
  ],
  [
    'the kernel tells of a kill for memory',
    [STARTED],
    { kernelLog: oomOf(70) },
    'the kernel has killed the agent for lack of memory: Memory cgroup out of memory: Killed process 70 (node)'
  ],
  ['the kill of another process does not count', [STARTED], { kernelLog: oomOf(700) }, UNEXPLAINED],
  [
    'after a reboot, the same pid is that of another process',
    [STARTED],
    { kernelLog: oomOf(70), bootedAt: 5_000 },
    'the machine restarted at 1970-01-01T00:00:05.000Z, and the agent has not started since'
  ]
]

for (const [title, lines, traces, found] of CASES) {
  t.test(title, async t => {
    const usual = { log: lines.join('\n'), pidFile: { pid: 70, writtenAt: 1_000 }, bootedAt: 0, kernelLog: '' }
    t.equal(explainEnd({ ...usual, ...traces }, 'START')?.found, found)
  })
}
