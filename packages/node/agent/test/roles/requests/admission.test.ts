/** The writes of a role pass the limits on events and the disk's reserve, whatever its SDK has checked. */
import { LIMITS, nodeId } from '@hivemind/base'
import { type EntryBodies, start } from '@hivemind/control'
import { lowSpaceError } from '@hivemind/kernel'
import t from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { CheckedWrites } from '../../../src/roles/inspection/checked-writes.ts'
import { Proposals, type WritingNode } from '../../../src/roles/requests/proposals.ts'

function makeWriter() {
  const world = { isConsuming: false, short: [] as string[], leaderRefuses: false, refusals: 0 }
  const written: unknown[] = []
  const node: WritingNode = {
    self: { id: nodeId('a'), name: 'a' },
    control: start,
    votersShortOfSpace: () => world.short,
    checkedWrites: new CheckedWrites({ control: start, catchUp: async () => true, checkResource: async () => null }),
    events: {} as WritingNode['events'],
    async request(request) {
      if (world.leaderRefuses) {
        world.refusals++
        return { type: 'refused', error: lowSpaceError(['a']) }
      }
      for (const { body } of request.type === 'propose' ? request.drafts : [])
        written.push(Object((body as EntryBodies['role-wrote']).fact.body).payload)
      return { type: 'proposed', results: [{ type: 'applied', index: 1, term: 1, epoch: 1, txid: 'ab' } as never] }
    }
  }
  const proposals = new Proposals(node, () => world.isConsuming)
  const append = (payload: unknown): Promise<string> =>
    new Promise(resolve => {
      const fact = { type: 'event-appended', body: { event: 'sold', payload } } as const
      void proposals.propose('ledger', { type: 'propose', id: 1, fence: 7, fact, cause: '' }, ({ refusal }) =>
        resolve(refusal?.code ?? 'written')
      )
    })
  return { world, written, append }
}

t.test('an event that is too complex does not reach the leader', async t => {
  const { written, append } = makeWriter()
  t.equal(await append({ ['k'.repeat(LIMITS.eventKeyLengthMax + 1)]: 1 }), 'HIVE_EVENT_TOO_COMPLEX')
  t.strictSame(written, [])
})

t.test('while space is short, a role writes only for the batch that it applies', async t => {
  const { world, append } = makeWriter()
  world.short = ['a']
  t.equal(await append(1), 'HIVE_LOW_SPACE')
  world.isConsuming = true
  t.equal(await append(2), 'written')
})

t.test('the writes of a batch wait while the leader refuses them, and keep their order', async t => {
  const { world, written, append } = makeWriter()
  Object.assign(world, { isConsuming: true, leaderRefuses: true })
  const first = append(1)
  await until('a second refusal', () => world.refusals >= 2)
  world.leaderRefuses = false
  const alive = setInterval(() => {}, 1_000) // The timer of the retry does not keep a process alive.
  t.strictSame(await Promise.all([first, append(2)]), ['written', 'written'])
  clearInterval(alive)
  t.strictSame(written, [1, 2])
})
