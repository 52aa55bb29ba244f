/** A voter lacks events only if it says so; any other may still have them. Method: voters with fixed answers. */
import { HivemindError } from '@hivemind/base'
import t from 'tap'
import { VoterLogs } from '../../src/events/voter-logs.ts'

const failure = (code: string): HivemindError => new HivemindError({ code, message: 'it failed' } as never)

/** @param answers - of each other voter; an error is thrown */
function makeLogs(answers: Record<string, unknown>, failures: Record<string, object> = {}) {
  const asked: string[] = []
  const voters = ['self', ...Object.keys(answers)]
  const control = { lineage: '0', voters, failures: new Map(Object.entries(failures)) }
  const ask = async (voter: string): Promise<unknown> => {
    asked.push(voter)
    if (answers[voter] instanceof Error) throw answers[voter]
    return answers[voter]
  }
  return { asked, logs: new VoterLogs({ kernel: { self: 'self', control }, calls: { ask } } as never) }
}

async function all(replies: AsyncIterable<unknown>): Promise<unknown[]> {
  const found: unknown[] = []
  for await (const reply of replies) found.push(reply)
  return found
}

t.test('an unreachable voter is silent without being asked, until it returns', async t => {
  const compacted = failure('HIVE_LOG_COMPACTED')
  const { logs, asked } = makeLogs({ b: compacted, c: compacted }, { b: { returned: null }, c: { returned: 5 } })
  t.strictSame([await all(logs.starts('oldest')), asked], [['silent', 'lacks'], ['c']])
})

t.test('a voter that is starting, fails or answers nonsense is silent', async t => {
  const { logs } = makeLogs({ b: failure('HIVE_NET_UNSUPPORTED'), c: failure('HIVE_NET_REFUSED'), d: { index: 1 } })
  t.strictSame(await all(logs.starts('first')), ['silent', 'silent', 'silent'])
})

t.test('the next voter is asked only when the caller reads on', async t => {
  const { logs, asked } = makeLogs({ b: null, c: null })
  await logs.starts('first').next()
  t.strictSame(asked, ['b'])
})

t.test('a question from another lineage is refused', async t => {
  await t.rejects(makeLogs({}).logs.answer({ type: 'first', lineage: '1' } as never), { code: 'HIVE_API_NOT_KNOWN' })
})
