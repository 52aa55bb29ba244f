/**
 * The invariants of the state and the limits of `step` hold for any order of inputs.
 *
 * Method: random inputs from few peers, so that they interact, among many ticks, so that timeouts expire.
 */
import { type NodeId, nodeId, prng } from '@hivemind/base'
import * as fc from 'fast-check'
import { test } from 'tap'
import {
  advance,
  type Condition,
  compareStatus,
  conditionOf,
  type Effect,
  INDIRECT_PROBERS,
  INDIRECT_PROBES_MAX,
  type Input,
  idleTicks,
  type ReportedStatus,
  SUSPECT_PROBES_PER_TICK,
  type Swim,
  start,
  step,
  UPDATES_MAX
} from '../src/index.ts'

const peer = fc.constantFrom('a', 'b', 'c', 'd', 'stranger').map(nodeId)
const incarnation = fc.nat(3)
const update = fc.record({
  subject: peer,
  status: fc.constantFrom('suspect', 'dead', 'stopped', 'left'),
  incarnation,
  witness: peer
})
const reports = { sequence: fc.nat(40), incarnation, updates: fc.array(update, { maxLength: UPDATES_MAX }) }
const message = fc.oneof(
  fc.record({ type: fc.constantFrom('ping', 'ack'), ...reports }),
  fc.record({ type: fc.constant('ping-request'), target: peer, ...reports }),
  fc.record({ type: fc.constant('ping-answer'), target: peer, heard: fc.boolean(), ...reports })
)
const input: fc.Arbitrary<Input> = fc.oneof(
  { weight: 60, arbitrary: fc.constant<Input>({ type: 'tick' }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('message'), from: peer, message }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constantFrom('heard', 'closed', 'opened', 'gone', 'ready'), peer }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('stalled'), ticks: fc.nat(100) }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('failed'), incarnation }) },
  { weight: 1, arbitrary: fc.constantFrom<Input>({ type: 'leave' }, { type: 'stop' }) },
  {
    weight: 1,
    arbitrary: fc.record({
      type: fc.constant('watch'),
      peers: fc.uniqueArray(peer),
      indirectProbers: fc.uniqueArray(peer),
      confirmers: fc.nat(4),
      arriving: fc.uniqueArray(peer)
    })
  }
)
const inputs = fc.array(input, { minLength: 200, maxLength: 800, size: 'max' })
const fresh = (): Swim => start({ self: nodeId('a'), seed: prng(7), boot: 0 })
const runs = { numRuns: 200 }

/** The conditions that may precede each condition. */
const BEFORE: Readonly<Record<Condition, readonly Condition[]>> = {
  alive: ['suspect', 'unreachable'],
  suspect: ['alive'],
  unreachable: ['alive', 'suspect']
}

const plain = (swim: Swim): string =>
  JSON.stringify(swim, (_, one: unknown) => (one instanceof Map || one instanceof Set ? [...one] : one))

test('the same inputs give the same effects and the same state', async t => {
  await fc.assert(
    fc.property(inputs, all => {
      const run = (): unknown => {
        const swim = fresh()
        return [all.map(one => step(swim, one)), swim]
      }
      t.same(run(), run())
    }),
    { numRuns: 20 }
  )
})

test('the state is plain data: a clone behaves like the original', async t => {
  await fc.assert(
    fc.property(inputs, inputs, (before, after) => {
      const swim = fresh()
      for (const one of before) step(swim, one)
      const copy = structuredClone(swim)
      t.same(
        after.map(one => step(copy, one)),
        after.map(one => step(swim, one))
      )
    }),
    { numRuns: 20 }
  )
})

test('idle ticks have no effect and change nothing but the time', async t => {
  let promised = 0
  await fc.assert(
    fc.property(inputs, all => {
      const swim = fresh()
      for (const one of all) {
        const idle = one.type === 'tick' ? idleTicks(swim) : 0
        const copy = idle > 0 ? structuredClone(swim) : null
        const effects = step(swim, one)
        if (copy === null) continue
        promised++
        advance(copy, 1)
        if (effects.length > 0 || plain(swim) !== plain(copy)) return false
      }
      return true
    }),
    { numRuns: 30 }
  )
  t.ok(promised > 1_000, `${promised} ticks were idle`)
})

test('conditions change only from alive to suspect to unreachable, and back to alive', async () => {
  await fc.assert(
    fc.property(inputs, all => {
      const swim = fresh()
      const known = new Map<NodeId, Condition>()
      for (const one of all) {
        for (const effect of step(swim, one)) if (effect.type === 'condition') follow(swim, known, effect)
        for (const id of known.keys()) if (!swim.peers.has(id)) known.delete(id)
        for (const [id, condition] of known) {
          if (conditionOf(swim, id) !== condition) throw new Error(`${id} changed without an effect`)
        }
      }
    }),
    runs
  )
})

type Change = Extract<Effect, { type: 'condition' }>

function follow(swim: Swim, known: Map<NodeId, Condition>, { peer: id, condition, evidence }: Change): void {
  const before = known.get(id) ?? 'alive'
  if (!BEFORE[condition].includes(before)) throw new Error(`${id} went from ${before} to ${condition}`)
  const status = swim.peers.get(id)?.reported.status
  const stopped = status === 'stopped' || status === 'left' // It may have announced both at once.
  if (condition === 'unreachable' && evidence.missed === 0 && !stopped) throw new Error(`${id} missed no probe`)
  if (condition === 'unreachable' && before === 'alive' && !stopped) throw new Error(`${id} had no time to answer`)
  known.set(id, condition)
}

test('only peers with a running timeout are in `waiting`, and only the probe set is kept', async t => {
  await fc.assert(
    fc.property(inputs, some => {
      const swim = fresh()
      for (const one of some) {
        step(swim, one)
        const all = [...swim.peers.values()]
        const waiting = all.filter(({ awaiting, condition }) => awaiting !== 0 || condition === 'suspect')
        t.strictSame(new Set(waiting.map(({ id }) => id)), new Set(swim.waiting))
        t.strictSame([...swim.order].sort(), [...swim.peers.keys()].sort())
        t.notOk(swim.peers.has(swim.self))
      }
    }),
    { numRuns: 10 }
  )
})

test('the reported status only rises, and its incarnation came from the peer itself', async () => {
  await fc.assert(
    fc.property(inputs, all => {
      const swim = fresh()
      const highest = new Map<NodeId, number>()
      const before = new Map<NodeId, ReportedStatus>()
      for (const one of all) {
        step(swim, one)
        if (one.type === 'message') highest.set(one.from, Math.max(highest.get(one.from) ?? 0, one.message.incarnation))
        for (const id of before.keys()) if (!swim.peers.has(id)) before.delete(id)
        for (const { id, reported } of swim.peers.values()) {
          if (compareStatus(reported, before.get(id) ?? reported) < 0)
            throw new Error(`${id} fell to ${reported.status}`)
          const isForged = reported.incarnation > (highest.get(id) ?? 0)
          if (reported.status !== 'left' && isForged) throw new Error('forged incarnation')
          before.set(id, reported)
        }
      }
    }),
    runs
  )
})

test('a closed connection causes few messages, and a thousand suspects are probed a few at a time', t => {
  const peers = Array.from({ length: 1_000 }, (_, number) => nodeId(`p${number}`))
  const swim = fresh()
  step(swim, { type: 'watch', peers, indirectProbers: peers, confirmers: 3, arriving: [] })
  const sent = (one: Input): number => step(swim, one).filter(({ type }) => type === 'send').length
  for (const one of peers) step(swim, { type: 'opened', peer: one })
  for (const one of peers) t.ok(sent({ type: 'closed', peer: one }) <= 1 + INDIRECT_PROBERS)
  let most = 0
  for (let tick = 0; tick < 300; tick++) most = Math.max(most, sent({ type: 'tick' }))
  t.equal(most, SUSPECT_PROBES_PER_TICK, 'the round skips suspects')
  t.ok(
    peers.every(one => conditionOf(swim, one) === 'unreachable'),
    'all of them reach a verdict in the end'
  )
  t.end()
})

test('requests for indirect probes are limited, and each is answered once', t => {
  const swim = fresh()
  const asker = nodeId('asker')
  const answers: string[] = []
  const give = (one: Input): void => {
    for (const effect of step(swim, one)) {
      if (effect.type !== 'send' || effect.message.type !== 'ping-answer') continue
      answers.push(`${effect.message.sequence} ${effect.message.heard}`)
    }
  }
  for (let sequence = 1; sequence <= 200; sequence++) {
    const target = nodeId(`t${sequence}`)
    const reports = { incarnation: 0, updates: [], sequence, target }
    give({ type: 'message', from: asker, message: { type: 'ping-request', ...reports } })
    if (swim.indirectProbes.length > INDIRECT_PROBES_MAX) throw new Error(`${swim.indirectProbes.length} relays`)
  }
  t.equal(answers.length, 200 - INDIRECT_PROBES_MAX, 'those above the limit are answered at once')
  give({ type: 'heard', peer: nodeId('t7') })
  t.equal(answers.at(-1), '7 true')
  for (let tick = 0; tick < 20; tick++) give({ type: 'tick' })
  t.equal(answers.length, 200)
  t.equal(new Set(answers.map(one => one.split(' ')[0])).size, 200)
  t.equal(swim.indirectProbes.length, 0)
  t.end()
})
