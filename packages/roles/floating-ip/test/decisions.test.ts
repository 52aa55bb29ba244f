/** When an address is taken, renewed and handed over, as a table; and that leases of two holders never overlap. */
import { ANYBODY } from '@hivemind/contracts'
import t from 'tap'
import {
  type Decision,
  decide,
  formerAfterTake,
  freeAt,
  LEASE_MS,
  LIFETIME_S,
  type Observation,
  renewableUntil
} from '../src/decisions.ts'

const base: Observation = {
  self: 'a',
  address: { holder: 'a', former: '', moveTo: '' },
  ready: ['a', 'b', 'c'],
  isHolderPresent: true,
  holderName: 'node-a',
  problem: '',
  silentMs: null,
  unheldMs: 0
}
const heldBy = (holder: string, over: Partial<Observation> = {}): Observation => ({
  ...base,
  address: { ...base.address, holder },
  holderName: `node-${holder}`,
  ...over
})

const hold: Decision = { type: 'hold' }
const leave: Decision = { type: 'leave' }
const take = (reason: string): Decision => ({ type: 'take', reason })
const handOver = (to: string | null, reason: string): Decision => ({ type: 'hand-over', to, reason })
const movedTo = (moveTo: string): Observation => ({ ...base, address: { ...base.address, moveTo } })
const free: Partial<Observation> = { isHolderPresent: false, holderName: '' }

const TABLE: ReadonlyArray<readonly [what: string, Observation, Decision]> = [
  ['a holder that is ready keeps it', base, hold],
  [
    'a holder that is not ready hands over to the first that is',
    heldBy('a', { ready: ['c', 'b'], problem: 'no nginx' }),
    handOver('c', 'node-a was not ready: no nginx')
  ],
  ['a holder keeps it while no node is ready', heldBy('a', { ready: [] }), hold],
  [
    'a holder that may not have it gives it up',
    heldBy('a', { ready: [], isHolderPresent: false }),
    handOver(null, 'node-a may not have it any more')
  ],
  ['an operator moves it', movedTo('b'), handOver('b', 'an operator moved it')],
  ['a move to a node that is not ready waits', movedTo('d'), hold],
  ['the address of a node that works is left alone', heldBy('b', { silentMs: 600 }), leave],
  ['a holder of unknown silence is left alone', heldBy('b'), leave],
  ['a silent holder is replaced', heldBy('b', { silentMs: 2_500 }), take('node-b was silent for 2.5 s')],
  ['the second in the order waits for the first', heldBy('c', { ready: ['b', 'a'], silentMs: 2_500 }), leave],
  ['a lost holder is replaced at once', heldBy('b', { isHolderPresent: false }), take('node-b was lost')],
  [
    'a restored cluster leaves the address of its original alone',
    heldBy('x', { isHolderPresent: false, isInherited: true, unheldMs: 60_000 }),
    leave
  ],
  [
    'a restored cluster takes an address that an operator moves',
    { ...base, ...free, isInherited: true, address: { holder: 'x', former: '', moveTo: 'a' } },
    take('an operator moved it')
  ],
  ['a node that is not ready takes nothing', heldBy('', { ...free, ready: ['b'], unheldMs: 60_000 }), leave],
  ['a free address goes to the first', heldBy('', free), take('no node had it')],
  [
    'the next one takes it if the first does not',
    heldBy('', { ...free, ready: ['b', 'a'], unheldMs: 500 }),
    take('no node had it')
  ]
]

for (const [what, situation, decision] of TABLE)
  t.test(what, async t => {
    t.same(decide(situation), decision)
  })

t.test('a takeover records which nodes may still have the address', async t => {
  t.equal(formerAfterTake({ holder: '', former: '' }), '', 'nobody')
  t.equal(formerAfterTake({ holder: 'b', former: '' }), 'b')
  t.equal(formerAfterTake({ holder: 'b', former: 'c' }), ANYBODY, 'b was waiting for c')
  t.equal(formerAfterTake({ holder: '', former: ANYBODY }), ANYBODY, 'a new resource')
})

t.test('the next holder begins when the kernel of the former one has removed the address', async t => {
  const readMs = 1_000_000
  /** The last moment in which the former holder can renew it, and the slowest removal by the kernel. */
  const goneMs = renewableUntil(readMs) + LIFETIME_S * 1_000 + 1_000
  // The leader hears the read after it began. Then this node becomes the holder, and asks how long that was ago.
  for (const heardMs of [0, 1, 300, 5_000].map(ms => readMs + ms)) {
    for (const seenMs of [0, 1, 2_500, 60_000].map(ms => heardMs + ms)) {
      const measuredMs = seenMs + 10
      for (const atMs of [measuredMs, measuredMs + 2_000]) // The answer may be late.
        for (const answer of [null, { atMs, silentMs: measuredMs - heardMs }, { atMs, silentMs: 0 }])
          t.ok(freeAt({ seenMs, answer }) > goneMs, `heard at ${heardMs}, seen at ${seenMs}, answered at ${atMs}`)
    }
  }
  t.equal(freeAt({ seenMs: 10_000, answer: null }) - 10_000, LEASE_MS + 100)
  t.equal(freeAt({ seenMs: 10_000, answer: { atMs: 10_010, silentMs: 3_010 } }), 7_000 + LEASE_MS + 100)
})
