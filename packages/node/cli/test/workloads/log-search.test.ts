/** `log search` and `log tail --type` against a mock agent with a long log, which counts the rows that it sends. */
import t from 'tap'
import { type Answers, row } from '../answering.ts'
import { withAgent } from '../with-agent.ts'

const END = 300_000
const START_MS = Date.parse('2026-01-01T00:00:00Z')
const RARE = 7

/** The log has an entry each second. */
const timeOf = (index: number): string => new Date(START_MS + index * 1_000).toISOString()

async function run(t: Parameters<typeof withAgent>[0], words: readonly string[], first = 1) {
  let sent = 0
  const answers: Answers = {
    'log-read': ({ query: { tail, type, limit = tail, from: given } }) => {
      const from = tail === undefined ? Number(given) : END - Number(tail) + 1
      const next = Math.min(END + 1, from + Number(limit))
      const all = Array.from({ length: next - from }, (_, at) => from + at)
      const found = type === undefined ? all : all.filter(index => index === RARE)
      sent += found.length
      return { items: found.map(index => row(index, { at: timeOf(index) })), page: { first, next, end: END } }
    }
  }
  const { out, err } = await withAgent(t, answers, ['log', ...words, '-o', 'json'])
  const { items } = JSON.parse(out) as { items: Array<{ index: number }> }
  return { indexes: items.map(({ index }) => index), err, sent }
}

t.test('log search reads only the entries that it shows, and says that there are more', async t => {
  t.strictSame(await run(t, ['search', '--since', timeOf(1), '-n', '3']), {
    indexes: [END - 2, END - 1, END],
    err: '(the latest 3; for earlier ones, use -n or --until)\n',
    sent: 5
  })
})

t.test('log search reads little around a period in the middle of the log', async t => {
  const { indexes, err, sent } = await run(t, ['search', '--since', timeOf(5_000), '--until', timeOf(5_002)])
  t.strictSame([indexes, err], [[5_000, 5_001, 5_002], ''])
  t.ok(sent < 4_000, `${sent} rows`)
})

t.test('log tail finds a type at the start of a long log', async t => {
  const { indexes, err } = await run(t, ['tail', '--type', 'rare'])
  t.strictSame([indexes, err], [[RARE], ''])
})

t.test('a search that reaches the compacted part of the log says so', async t => {
  const hint = '(the log of this node begins at entry 299990; older entries were compacted)\n'
  t.equal((await run(t, ['tail', '--type', 'rare', '-n', '5'], END - 10)).err, hint)
  t.equal((await run(t, ['search', '--since', timeOf(1)], END - 10)).err, hint)
  t.equal((await run(t, ['search', '--since', timeOf(END - 5)], END - 10)).err, '')
})
