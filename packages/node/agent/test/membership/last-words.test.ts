/** What a voter keeps of the last words of agents. `test/faults/ended-agent.test.ts` has a real one speak. */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { LastWords } from '../../src/membership/last-words.ts'
import { dispatcherOf } from '../fixtures/calls.ts'

const b = nodeId('b')
const stranger = nodeId('x')
const aMinuteLater = (): number => performance.now() + 60_000

function voter() {
  const kernel = { control: { members: new Map([[b, {}]]), voters: [b] }, open: new Set([b]) }
  const words = new LastWords(kernel as never, { ask: async () => await new Promise<never>(() => {}) })
  const dispatcher = dispatcherOf(kernel, { 'last-words': (text, from) => words.hear(text, from) })
  const hear = (text: unknown, from = b) => dispatcher.answer('last-words', text, from, AbortSignal.any([])).next()
  return { kernel, words, hear }
}

t.test('the words of a member are kept until it is connected again', async t => {
  const { kernel, words, hear } = voter()
  await hear('the disk\nfailed\u001b')
  const kept = new Map([[b, 'the disk failed\\u001b']])
  t.strictSame(words.current(), kept, 'the ending agent is still connected')
  kernel.open.clear()
  t.strictSame(words.current(aMinuteLater()), kept)
  kernel.open.add(b)
  t.equal(words.current(aMinuteLater()).size, 0)
})

t.test('only a text counts, and only that of a member', async t => {
  const { kernel, words, hear } = voter()
  await t.rejects(hear({}), { code: 'HIVE_API_BAD_REQUEST' })
  await hear('gone', stranger)
  t.equal(words.current().size, 0)
  await hear('gone')
  kernel.control.members.clear()
  t.equal(words.current().size, 0)
})

t.test('a silent voter does not keep an agent from ending', async t => {
  await t.resolves(voter().words.say('gone'))
})
