/** Goal: a call reaches the first voter that can carry it out, and never two of them. */
import { HivemindError, nodeId } from '@hivemind/base'
import { netErrorOf } from '@hivemind/net'
import t from 'tap'
import { askVoters, readFromVoters } from '../../src/calls/voters.ts'

const VOTERS = ['a', 'b', 'c'].map(nodeId)
const unreached = (): HivemindError => new HivemindError(netErrorOf('HIVE_NET_NOT_CONNECTED', 'nobody answers'))
const search = { voters: VOTERS, first: [null, nodeId('c')], unreached }

/** Ask voters that answer with these errors, or with their name. */
async function ask(errors: Readonly<Record<string, Error>>): Promise<{ asked: string; answer: unknown }> {
  let asked = ''
  const answer = await askVoters(search, async id => {
    asked += id
    const error = errors[id]
    if (error !== undefined) throw error
    return id
  }).catch((error: unknown) => error)
  return { asked, answer }
}

t.test('the leader is asked first, and the others while none is reached', async t => {
  t.same(await ask({}), { asked: 'c', answer: 'c' })
  t.same(await ask({ c: unreached(), a: unreached() }), { asked: 'cab', answer: 'b' })
  t.match(await ask({ a: unreached(), b: unreached(), c: unreached() }), { asked: 'cab', answer: /nobody answers/ })
})

t.test('no second voter is asked when the first one may have acted', async t => {
  const late = new HivemindError(netErrorOf('HIVE_NET_TIMEOUT', 'too late'))
  t.same(await ask({ c: late }), { asked: 'c', answer: late })
})

t.test('a read goes on to the next voter if one fails or is silent, and ends the calls that are left', async t => {
  const signals: AbortSignal[] = []
  const read = async (id: string, signal: AbortSignal): Promise<string> => {
    signals.push(signal)
    if (id === 'a') throw unreached()
    return id === 'b' ? await new Promise(() => {}) : id
  }
  t.equal(await readFromVoters(VOTERS, { hedgeMs: 1, waitMs: 60_000 }, read), 'c')
  t.strictSame(
    signals.map(({ aborted }) => aborted),
    [true, true, true]
  )
  t.equal(await readFromVoters(VOTERS, { hedgeMs: 60_000, waitMs: 1 }, read), null)
})
