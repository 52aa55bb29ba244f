/** Goal: a role's writes carry its own fence, are limited in number, and never hide an unknown outcome. */
import { setImmediate as settle } from 'node:timers/promises'
import { nodeId } from '@hivemind/base'
import { type Draft, errorFromCode, start } from '@hivemind/control'
import type { Answer } from '@hivemind/kernel'
import { BATCH_REQUEST, type FromAgent } from '@hivemind/role/protocol'
import t from 'tap'
import { CheckedWrites } from '../../../src/roles/inspection/checked-writes.ts'
import { Proposals, type WritingNode } from '../../../src/roles/requests/proposals.ts'

const fact = { type: 'event-appended', body: { event: 'sold', payload: 1 } } as const

function makeWriter() {
  const drafts: Draft[] = []
  const answers: FromAgent[] = []
  const leader = Promise.withResolvers<Answer>()
  const proposals = new Proposals({
    self: { id: nodeId('a'), name: 'a' },
    control: start,
    votersShortOfSpace: () => [],
    checkedWrites: new CheckedWrites({ control: start, catchUp: async () => true, checkResource: async () => null }),
    events: {} as WritingNode['events'],
    request(request) {
      if (request.type === 'propose') drafts.push(...request.drafts)
      return leader.promise
    }
  })
  const send = (answer: FromAgent): void => {
    answers.push(answer)
  }
  const batch = { type: 'request', id: 1, fence: 7, name: BATCH_REQUEST, input: { facts: [fact], cause: '' } } as const
  return {
    drafts,
    answer: leader.resolve,
    errors: () => answers.map(one => ('refusal' in one ? [one.refusal?.code, one.refusal?.changed] : [])),
    writes: () => proposals.propose('ledger', { type: 'propose', id: 1, fence: 7, fact, cause: '' }, send),
    batches: () => proposals.proposeAll('ledger', batch, send)
  }
}

for (const [kind, limit] of [
  ['writes', 64],
  ['batches', 4]
] as const) {
  t.test(`${kind} carry the fence of the role, and report an unknown outcome`, async t => {
    const writer = makeWriter()
    writer.answer({ type: 'refused', error: { ...errorFromCode('HIVE_TIMEOUT', 'no answer'), changed: 'unknown' } })
    await writer[kind]()
    t.strictSame(
      writer.drafts.map(({ body }) => body),
      [{ role: 'ledger', member: 'a', fence: 7, fact }]
    )
    t.strictSame(writer.errors(), [['HIVE_TIMEOUT', 'unknown']])
  })

  t.test(`a role has at most ${limit} unanswered ${kind}`, async t => {
    const writer = makeWriter()
    for (let count = 0; count <= limit; count++) void writer[kind]()
    await settle()
    t.strictSame([writer.drafts.length, writer.errors().map(([code]) => code)], [limit, ['HIVE_BUSY']])
    writer.answer({ type: 'refused', error: errorFromCode('HIVE_TIMEOUT', 'no answer') })
    await settle()
    await writer[kind]()
    t.equal(writer.drafts.length, limit + 1, 'an answer makes room for the next one')
  })
}
