/**
 * Time of `why` in a log of a million entries, also for the first question after a start. Limit: 200 ms.
 *
 * Writes the log of one stopped agent directly: machines that come and go for the decisions of a pool, users that are
 * changed again and again, and events. `--entries 1000000`, `--json`.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { index, wallMs } from '@hivemind/base'
import { type LogEntry, openWal } from '@hivemind/wal'
import { encodeEnvelope } from '@hivemind/wire'
import { type Node, Site, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'

const LIMIT_MS = 200
const USERS = 5_000
/** Entries between the creation of a machine and that of the next one. */
const ROUND = 100
const BATCH = 10_000
const QUESTIONS = 200
const READY_MS = 900_000

interface Write {
  readonly type: string
  readonly body: object
  readonly cause?: number
  readonly reason?: string
}

const specOf = (name: string, definition: object) => ({ id: name, name, definition, tags: {}, parent: '', keys: [] })

/** The writes of one machine's life, and beside it 20 changes of users. @param first - index of the first one */
function roundOf(number: number, first: number): readonly Write[] {
  const name = `px-${number}`
  const event = (payload: unknown): Write => ({ type: 'event-appended', body: { event: 'bench', payload } })
  const writes: Write[] = [
    { ...event({ number }), reason: 'the pool is full' },
    { type: 'resource-created', body: { ...specOf(name, {}), kind: 'machine' }, cause: first },
    ...[1, 2, 3, 4, 5, 6, 7].map(from => ({
      type: 'resource-changed',
      body: { ...specOf(name, { state: from }), from },
      cause: first + from
    })),
    { type: 'resource-removed', body: { id: name, from: 8 }, cause: first + 8 }
  ]
  for (let change = number * 20; change < number * 20 + 20; change++) {
    const spec = specOf(`user-${change % USERS}`, { quota: change })
    const from = Math.floor(change / USERS)
    writes.push(
      from === 0
        ? { type: 'resource-created', body: { ...spec, kind: 'user' } }
        : { type: 'resource-changed', body: { ...spec, from } }
    )
  }
  return [...writes, ...Array.from({ length: ROUND - writes.length }, () => event('x'.repeat(100)))]
}

/** @returns the last index */
async function writeLog({ dataDir }: Node, identity: string, rounds: number): Promise<number> {
  const wal = await openWal({ directory: join(dataDir, 'wal'), identity })
  const { term, index: before } = wal.last()
  const around = { version: 1, txid: '00', trace: '', session: '', sequence: 0, at: wallMs(Date.now()) }
  let entries: LogEntry[] = []
  let last: number = before
  for (let number = 0; number < rounds; number++) {
    for (const { cause = '', reason = '', ...fact } of roundOf(number, last + 1)) {
      const actor = cause === '' && reason === '' ? 'person:ann@a' : 'role:bench@a'
      const payload = encodeEnvelope({ ...around, ...fact, actor, cause: String(cause), reason })
      entries.push({ index: index(++last), term, kind: 'command', payload })
    }
    if (entries.length < BATCH && number < rounds - 1) continue
    await wal.append({ hard: null, truncateFrom: null, entries, commit: index(last) })
    entries = []
  }
  await wal.close()
  return last
}

/** @returns milliseconds @throws if the answer is not the expected one */
async function ask({ client }: Node, object: string, origin: string): Promise<number> {
  const startMs = performance.now()
  const found = await client.call('why', { query: { object } }).then(
    ({ items: [one] }) => one?.notes[0] ?? one?.stories.at(-1)?.origin.type,
    (error: { code?: string }) => error.code
  )
  if (found !== origin) throw new Error(`why ${object}: expected ${origin}, found ${found}`)
  return performance.now() - startMs
}

const { values } = parseArgs({
  options: { entries: { type: 'string', default: '1000000' }, json: { type: 'boolean', default: false } }
})
const rounds = Math.ceil(Number(values.entries) / ROUND)
const site = new Site()
try {
  const agent = await site.init()
  const [{ id = '' } = {}] = await agent.client.members()
  await site.a.kill()
  const entries = await writeLog(agent, id, rounds)
  const start = async (): Promise<void> => {
    site.a.launch()
    await until('the whole log', async () => (await agent.client.call('status')).meta.index > entries, READY_MS)
  }
  await start()
  await until('the index', async () => await ask(agent, `px-${rounds - 1}`, 'measurement'), READY_MS)
  await site.a.kill()
  await start()
  const firstMs = await ask(agent, 'px-0', 'measurement')
  const kinds = [
    ['a removed machine', (at: number) => `px-${Math.floor((at * rounds) / QUESTIONS)}`, 'measurement'],
    ['a user with many changes', (at: number) => `user-${at % Math.min(USERS, rounds * 20)}`, 'person'],
    ['an unknown name', (at: number) => `nothing-${at}`, 'HIVE_NOT_FOUND']
  ] as const
  const rows = [{ name: 'the first question after a start', medianMs: firstMs, maxMs: firstMs }]
  for (const [name, objectOf, origin] of kinds) {
    const times: number[] = []
    for (let at = 0; at < QUESTIONS; at++) times.push(await ask(agent, objectOf(at), origin))
    times.sort((one, other) => one - other)
    rows.push({ name, medianMs: times[QUESTIONS >> 1] ?? 0, maxMs: times.at(-1) ?? 0 })
  }
  const isMet = rows.every(({ maxMs }) => maxMs <= LIMIT_MS)
  if (!isMet) process.exitCode = 1
  console.log(
    values.json
      ? JSON.stringify({ entries, rows })
      : [
          `| why, with ${entries} entries | median ms | worst ms |`,
          '|---|---|---|',
          ...rows.map(({ name, medianMs, maxMs }) => `| ${name} | ${medianMs.toFixed(0)} | ${maxMs.toFixed(0)} |`),
          `limit: ${LIMIT_MS} ms for each; ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
} finally {
  await site.stop()
}
