/** The log of an agent keeps only what is known to be harmless for a bug report. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { filterLog, readAgentLog } from '../src/agent-log.ts'
import { KNOWN_MESSAGES } from '../src/agent-log-messages.ts'

const line = (fields: object): string => JSON.stringify({ level: 'info', ...fields })

t.test('a line keeps known messages, names, numbers, and the places of a stack trace', async t => {
  const stack = 'Error: ENOSPC hunter2\n    at hunter2 (file:///home/hunter2/dist/wal.js:12:3)'
  const cases: ReadonlyArray<readonly [given: string, kept: object | undefined]> = [
    [
      line({ msg: 'new epoch', epoch: 3, node: 'a', who: 'hunter2' }),
      { level: 'info', msg: 'new epoch', epoch: 3, node: 'a' }
    ],
    [
      line({ msg: 'hunter2', name: 'https://ann:hunter2@db/', to: { a: 'hunter2' } }),
      { level: 'info', msg: '(left out)' }
    ],
    [line({ msg: 'role process exited: hunter2' }), { level: 'info', msg: 'role process exited: (left out)' }],
    [line({ msg: 'it exited with code 3' }), { level: 'info', msg: 'it exited with code 3' }],
    [
      line({ msg: 'api call failed', err: { stack } }),
      { level: 'info', msg: 'api call failed', errno: 'ENOSPC', stack: ['wal.js:12:3'] }
    ],
    [line({ msg: 'agent started', role: 'pages', stream: 'stdout' }), undefined],
    ['  code: HIVE_AGENT_DISK', { msg: 'the agent ends with an error', code: 'HIVE_AGENT_DISK' }],
    ['error: hunter2', undefined],
    ['{"level":"info","msg":"hunter2', undefined]
  ]
  for (const [given, kept] of cases) t.strictSame(filterLog(given)[0], kept, given)
})

t.test('the end of a long log is read, across its rotation', async t => {
  const lines = (from: number, count: number): string =>
    Array.from({ length: count }, (_, at) => `${line({ msg: 'new epoch', epoch: from + at })}\n`).join('')
  const directory = t.testdir({ 'agent.log.1': lines(0, 100_000), 'agent.log': lines(100_000, 10) })
  const log = (await readAgentLog(directory)) ?? []
  t.same([log.length, log[0]?.['epoch'], log.at(-1)?.['epoch']], [3_000, 97_010, 100_009])
  t.equal(await readAgentLog(join(directory, 'none')), null)
})

t.test('every known message is one that an agent writes', async t => {
  const files = globSync(join(import.meta.dirname, '../../../{node/agent,core/kernel,core/net}/src/**/*.ts'))
  const sources = files
    .map(file => readFileSync(file, 'utf8'))
    .join('')
    .replaceAll("\\'", "'")
  const isComposed = (message: string): boolean => /^(member|peer) /.test(message)
  t.same(
    KNOWN_MESSAGES.filter(message => !isComposed(message) && !sources.includes(message)),
    []
  )
})
