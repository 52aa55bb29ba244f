/** Goal: the members b and c, which have connections only to the voter a, have a true and steady view of each other. */
import { type NodeId, nodeId, prng } from '@hivemind/base'
import t from 'tap'
import { conditionOf, type Input, PROBE_PERIOD_TICKS, type Swim, start, step } from '../src/index.ts'

const A = nodeId('a')
const B = nodeId('b')
const C = nodeId('c')

class Star {
  /** The conditions that b has found for c. */
  readonly seen: string[] = []
  readonly #nodes = new Map([A, B, C].map((self, at) => [self, start({ self, seed: prng(at + 1), boot: 1 })]))
  /** The messages that arrive at each of the next ticks. */
  readonly #queue: Array<Array<readonly [NodeId, Input]>>

  constructor(latencyTicks = 1) {
    this.#queue = Array.from({ length: latencyTicks }, () => [])
    for (const id of [A, B, C])
      this.give(id, {
        type: 'watch',
        peers: [A, B, C],
        indirectProbers: [A, B, C],
        voters: [A],
        confirmers: 1,
        arriving: []
      })
  }

  node(id: NodeId): Swim {
    return this.#nodes.get(id) as Swim
  }

  give(id: NodeId, input: Input): this {
    for (const effect of step(this.node(id), input)) {
      if (effect.type === 'condition' && id === B && effect.peer === C) this.seen.push(effect.condition)
      if (effect.type === 'send' && this.node(id).open.has(effect.to))
        this.#queue.at(-1)?.push([effect.to, { type: 'message', from: id, message: effect.message }])
    }
    return this
  }

  links(type: 'opened' | 'closed', ...members: readonly NodeId[]): this {
    for (const peer of members) this.give(A, { type, peer }).give(peer, { type, peer: A })
    return this
  }

  run(seconds: number): this {
    for (let tick = 0; tick < seconds * PROBE_PERIOD_TICKS; tick++) {
      this.#queue.push([])
      for (const [to, input] of this.#queue.shift() ?? []) this.give(to, input)
      for (const id of [A, B, C]) this.give(id, { type: 'tick' })
    }
    return this
  }
}

const running = (latencyTicks?: number): Star => new Star(latencyTicks).links('opened', B, C).run(5)

t.test('they never suspect each other, even with round trips of 200 ms to the voter', async t => {
  t.strictSame(running(5).run(120).seen, [])
})

t.test('one notices the failure of the other, and its return', async t => {
  const star = running().links('closed', C).run(20)
  t.strictSame(star.seen, ['suspect', 'unreachable'])
  t.strictSame(star.links('opened', C).run(20).seen, ['suspect', 'unreachable', 'alive'])
})

t.test('the absence of the voter is no evidence against the other', async t => {
  t.strictSame(running().links('closed', B, C).run(30).links('opened', B, C).run(30).seen, [])
})

t.test('a member that announces its stop to the voter has ten seconds to return', async t => {
  const star = running().give(C, { type: 'stop' }).run(0.1).links('closed', C)
  t.strictSame(star.run(9).seen, [])
  t.strictSame(star.run(10).seen, ['suspect', 'unreachable'])
})

t.test('a voter that has just started gives a member three seconds to dial it', async t => {
  const star = new Star()
    .links('opened', B)
    .give(B, { type: 'watch', peers: [], indirectProbers: [], confirmers: 0, arriving: [] })
  t.equal(conditionOf(star.run(3).node(A), C), 'suspect')
  t.equal(conditionOf(star.run(3).node(A), C), 'unreachable')
})
