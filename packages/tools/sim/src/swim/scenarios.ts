/**
 * Scenarios of failures, joins and network faults, each with measurements and expectations.
 *
 * Pure. SWIM sections 4 and 5 (detection time, load); Lifeguard section V (blocked members, interval experiment).
 */
import { draw } from '@hivemind/base'
import { newSwimSimulation, runFor, runUntil } from './clock.ts'
import { forgedMessages } from './forged-messages.ts'
import {
  addDuration,
  addSample,
  count,
  expect,
  type Figures,
  type Measurements,
  newMeasurements,
  pickMembers,
  untilAgreed,
  untilFailed
} from './measurements.ts'
import { block, joinMember, killMember, removeMember, startMember, stopMember, unblock } from './member-lifecycle.ts'
import { bytesOf, ENVELOPE_BYTES, rememberedBytes } from './message-sizes.ts'
import { give, missKeepalives } from './network.ts'
import { checkFormulas } from './paper-formulas.ts'
import { type Member, type SwimSimulation, schedule } from './simulation.ts'

const SECOND = 50

/** Until all members are connected and have probed. */
const WARM_UP_TICKS = 4 * SECOND

export type Scenario = (measures: Measurements) => void

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  idle,
  crash,
  silent: silent(false),
  'silent-busy': silent(true),
  stopped,
  'blocked-4': blocked(4, 820, 3),
  'blocked-8': blocked(8, 820, 3),
  'blocked-16': blocked(16, 820, 3),
  'blocked-32': blocked(32, 1640, 3),
  stalls,
  'loss-10': loss(10),
  'loss-30': loss(30),
  'one-way': oneWay,
  'mass-restart': massRestart,
  'rolling-restart': rollingRestart,
  partition,
  joins,
  leaves,
  forged: forgedMessages
}

export interface Outcome {
  readonly figures: Figures
  readonly failure: string | null
}

/** Scenarios in the order of the output. The first one validates the simulator with the formulas of the SWIM paper. */
export const SCENARIO_NAMES: readonly string[] = ['formulas', ...Object.keys(SCENARIOS)]

/** The smallest cluster in which every scenario makes sense. */
export const MEMBERS_MIN = 8

/** Run one scenario. */
export function runScenario(name: string, seed: number, members: number): Outcome {
  if (name === 'formulas') return checkFormulas(seed)
  const measures = newMeasurements(newSwimSimulation(seed, members))
  runFor(measures.sim, WARM_UP_TICKS)
  SCENARIOS[name]?.(measures)
  noFalseFailure(measures)
  return measures
}

function noFalseFailure(measures: Measurements): void {
  const wrong = measures.figures['healthy members failed']?.[0] ?? 0
  expect(measures, wrong === 0, `${wrong} healthy members were marked as failed`)
}

/** Limits for an idle member, per second. */
const MESSAGES_MAX = 2.2
const BYTES_MAX = 400

/** The cost of an idle cluster. */
function idle(measures: Measurements): void {
  const { sim } = measures
  const forTicks = 30 * SECOND
  const sent = new Map<Member, { messages: number; bytes: number }>(
    sim.members.map(one => [one, { messages: 0, bytes: 0 }])
  )
  sim.onSend = ({ from, body }) => {
    const row = sent.get(from)
    if (row === undefined) return
    row.messages++
    row.bytes += bytesOf(body)
  }
  runFor(sim, forTicks)
  const seconds = forTicks / SECOND
  for (const { messages, bytes } of sent.values()) {
    addSample(measures, 'messages sent per second', messages / seconds)
    addSample(measures, 'frame bytes sent per second', bytes / seconds)
    addSample(measures, 'bytes sent per second with all headers', (bytes + messages * ENVELOPE_BYTES) / seconds)
  }
  for (const { swim } of sim.members) addSample(measures, 'members probed', swim.peers.size)
  for (const { swim } of sim.members.filter(one => !sim.voters.includes(one))) {
    addSample(measures, 'connections', swim.open.size)
    addSample(measures, 'bytes of SWIM state', rememberedBytes(swim))
  }
  const rows = [...sent.values()]
  const most = Math.max(...rows.map(({ messages }) => messages / seconds))
  expect(measures, most <= MESSAGES_MAX, `a member sends ${most} messages per second`)
  const bytes = Math.max(...rows.map(row => (row.bytes + row.messages * ENVELOPE_BYTES) / seconds))
  expect(measures, bytes <= BYTES_MAX, `a member sends ${bytes} bytes per second`)
}

/** Kill processes one after the other; their connections close. */
function crash(measures: Measurements): void {
  for (const victim of some(measures, 8)) {
    killMember(measures.sim, victim)
    untilFailed(measures, victim, 5 * SECOND, 'known by all')
    runFor(measures.sim, SECOND)
  }
}

/**
 * Hosts fall silent while their connections stay open.
 *
 * @param busy - just before, the event loops of all members stood still for three seconds
 */
function silent(busy: boolean): Scenario {
  return measures => {
    const { sim } = measures
    for (const victim of some(measures, 8)) {
      if (busy) for (const one of sim.members) if (one.status === 'up') give(sim, one, { type: 'stalled', ticks: 150 })
      runFor(sim, draw(sim, SECOND))
      block(sim, victim)
      untilFailed(measures, victim, 10 * SECOND, 'known by all')
      runFor(sim, SECOND)
    }
  }
}

/** Agents stop gracefully and start again. That must not need a log entry. */
function stopped(measures: Measurements): void {
  const { sim } = measures
  for (const victim of some(measures, 8)) {
    stopMember(sim, victim)
    runFor(sim, SECOND + draw(sim, 5 * SECOND))
    startMember(sim, victim)
    untilAgreed(measures, 5 * SECOND, 'restarted and alive for all')
  }
  expect(measures, sim.log.length === 0, `${sim.log.length} entries for graceful restarts`)
}

/** Lifeguard's interval experiment: for two minutes some members are blocked together, with short breaks. */
function blocked(members: number, blockedTicks: number, freeTicks: number): Scenario {
  return measures => {
    const { sim } = measures
    const some = victims(measures, members, mortal(sim))
    for (const end = sim.tick + 120 * SECOND; sim.tick < end;) {
      for (const one of some) block(sim, one)
      runFor(sim, blockedTicks)
      for (const one of some) unblock(sim, one)
      runFor(sim, freeTicks)
    }
    untilAgreed(measures, 20 * SECOND, 'agreed again')
    noFalseVerdict(measures)
    const wrong = measures.figures['verdicts on healthy by disturbed']?.[0] ?? 0
    expect(measures, wrong <= members / 8, `${wrong} verdicts of blocked members on healthy ones`)
  }
}

function noFalseVerdict(measures: Measurements): void {
  const wrong = measures.figures['verdicts on healthy by healthy']?.[0] ?? 0
  expect(measures, wrong === 0, `${wrong} verdicts of healthy members on healthy ones`)
}

/** For two minutes, 32 members are blocked for 0.1 to 3 s again and again, each on its own schedule. */
function stalls(measures: Measurements): void {
  const { sim } = measures
  const hampered = victims(measures, Math.min(32, Math.floor(sim.members.length / 4)), mortal(sim))
  const end = sim.tick + 120 * SECOND
  const stall = (one: Member): void => {
    if (sim.tick >= end) return
    block(sim, one)
    schedule(sim, 5 + draw(sim, 3 * SECOND), () => {
      unblock(sim, one)
      schedule(sim, 3 + draw(sim, SECOND), () => {
        stall(one)
      })
    })
  }
  for (const one of hampered)
    schedule(sim, 1 + draw(sim, SECOND), () => {
      stall(one)
    })
  runFor(sim, 125 * SECOND)
  untilAgreed(measures, 20 * SECOND, 'agreed again')
  noFalseVerdict(measures)
}

/** Lose part of all messages for two minutes; then hosts fall silent as well. */
function loss(percent: number): Scenario {
  return measures => {
    const { sim } = measures
    sim.lossPercent = percent
    runFor(sim, 120 * SECOND)
    if (percent <= 10) noFalseVerdict(measures)
    for (const victim of some(measures, 4)) {
      block(sim, victim)
      untilFailed(measures, victim, 60 * SECOND, 'silent host known by all')
    }
  }
}

/** For a minute, four members can send but not receive. No other member may be suspected. */
function oneWay(measures: Measurements): void {
  const { sim } = measures
  const before = rate(sim, 20 * SECOND)
  const deaf = new Set(victims(measures, 4))
  sim.isCut = (_, to) => deaf.has(to)
  for (const one of deaf) for (const other of sim.members) missKeepalives(sim, one, other)
  const during = rate(sim, 60 * SECOND)
  addSample(measures, 'messages, compared with before', during / before)
  // In a cluster of ten, four suspects cause as many questions as in a large one, but fewer members ask them.
  expect(
    measures,
    during < before * Math.max(2, 80 / sim.members.length),
    `${during} messages per second, ${before} before`
  )
  sim.isCut = () => false
  untilAgreed(measures, 20 * SECOND, 'agreed again')
}

/** Messages per second of all members together. */
function rate(sim: SwimSimulation, forTicks: number): number {
  const from = sim.tally.sent
  runFor(sim, forTicks)
  return ((sim.tally.sent - from) / forTicks) * SECOND
}

/** A power failure: kill all members but the leader at once; they start again within two seconds of each other. */
function massRestart(measures: Measurements): void {
  const { sim } = measures
  const all = victims(measures, sim.members.length)
  for (const one of all) killMember(sim, one)
  const first = sim.tick
  for (const one of all)
    schedule(sim, SECOND + draw(sim, 2 * SECOND), () => {
      startMember(sim, one)
    })
  runUntil(sim, 4 * SECOND, () => sim.tick > first + SECOND && all.every(({ status }) => status === 'up'))
  untilAgreed(measures, 10 * SECOND, 'agreed after the last start')
}

/** Restart all members, four at a time, while 5 % of all messages are lost. */
function rollingRestart(measures: Measurements): void {
  const { sim } = measures
  sim.lossPercent = 5
  const all = victims(measures, Math.min(128, sim.members.length))
  for (let at = 0; at < all.length; at += 4) {
    const some = all.slice(at, at + 4)
    for (const one of some) killMember(sim, one)
    runFor(sim, 20 + draw(sim, 2 * SECOND))
    for (const one of some) startMember(sim, one)
  }
  untilAgreed(measures, 10 * SECOND, 'agreed after the last start')
}

/** Cut off 30 % of the members for half a minute. */
function partition(measures: Measurements): void {
  const { sim } = measures
  const off = new Set(
    victims(
      measures,
      Math.floor(sim.members.length * 0.3),
      sim.members.filter(one => !sim.voters.includes(one))
    )
  )
  sim.isCut = (from, to) => off.has(from) !== off.has(to)
  for (const one of off) for (const other of sim.members) if (sim.isCut(one, other)) missKeepalives(sim, one, other)
  const from = sim.tick
  const isOff = (): boolean => [...off].every(({ id }) => sim.failures.has(id))
  const found = runUntil(sim, 30 * SECOND, isOff)
  addDuration(measures, 'all of the smaller part failed', from)
  expect(measures, found, 'isolated members are not marked as failed within 30 s')
  runFor(sim, Math.max(0, from + 30 * SECOND - sim.tick))
  sim.isCut = () => false
  untilAgreed(measures, 20 * SECOND, 'agreed after the partition')
}

/** Grow the cluster by a quarter within two seconds. */
function joins(measures: Measurements): void {
  const { sim } = measures
  const many = Math.max(1, Math.floor(sim.members.length / 4))
  for (let one = 0; one < many; one++)
    schedule(sim, 1 + draw(sim, 2 * SECOND), () => {
      joinMember(sim)
    })
  runFor(sim, 2 * SECOND)
  untilAgreed(measures, 10 * SECOND, 'agreed after the last join')
  count(measures, 'entries', sim.log.length)
}

/** A quarter of the members leave within two seconds. */
function leaves(measures: Measurements): void {
  const { sim } = measures
  const some = victims(
    measures,
    Math.floor(sim.members.length / 4),
    sim.members.filter(one => !sim.voters.includes(one))
  )
  for (const one of some)
    schedule(sim, 1 + draw(sim, 2 * SECOND), () => {
      removeMember(sim, one)
    })
  runFor(sim, 2 * SECOND)
  untilAgreed(measures, 10 * SECOND, 'agreed after the last removal')
  expect(
    measures,
    sim.log.every(({ type }) => type === 'left'),
    'a member that left was marked as failed'
  )
}

/** This many members, but at most a third of the cluster. */
const some = (measures: Measurements, many: number): readonly Member[] =>
  victims(measures, Math.min(many, Math.floor(measures.sim.members.length / 3)), mortal(measures.sim))

/** All members except a quorum of the voters, so that the log keeps working. */
const mortal = ({ members, voters }: SwimSimulation): readonly Member[] =>
  members.filter(one => !voters.slice(0, Math.floor(voters.length / 2) + 1).includes(one))

/** Random members, marked as disturbed. */
function victims(measures: Measurements, many: number, from?: readonly Member[]): readonly Member[] {
  const some = pickMembers(measures.sim, many, from === undefined ? undefined : [...from])
  for (const one of some) measures.disturbed.add(one)
  return some
}
