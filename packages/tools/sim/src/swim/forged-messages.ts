/**
 * A malicious member sends forged failure reports about others at any incarnation, replays their messages, and answers
 * probes that it never got.
 *
 * Pure. Messages from another cluster or an older epoch are dropped earlier:
 * packages/core/kernel/test/frame-fence.test.ts.
 */
import { draw } from '@hivemind/base'
import { INCARNATION_MAX, type SwimMessage, UPDATES_MAX, type Update } from '@hivemind/swim'
import { pick } from '../random.ts'
import { runFor } from './clock.ts'
import { count, expect, type Measurements } from './measurements.ts'
import { deliver } from './network.ts'
import { leaderOf, type Member, type Packet, type SwimSimulation } from './simulation.ts'

const FORGED = 100_000
const A_TICK = 20
const WORDS = ['suspect', 'dead', 'stopped', 'left'] as const
/** Messages of others that are kept for replays. */
const KEPT_MAX = 500

export function forgedMessages(measures: Measurements): void {
  const { sim } = measures
  const liar = sim.members.at(-1) as Member
  measures.disturbed.add(liar)
  const kept: Packet[] = []
  sim.onSend = packet => {
    if (packet.body.type === 'swim' && packet.from !== liar && kept.length < KEPT_MAX) kept.push(packet)
  }
  runFor(sim, 100)
  for (let said = 0; said < FORGED; said += A_TICK) {
    for (let one = 0; one < A_TICK; one++) deliver(sim, forgeMessage(sim, liar, kept))
    runFor(sim, 1)
  }
  count(measures, 'forged', FORGED)
  count(measures, 'accepted', accepted(measures))
  expect(measures, accepted(measures) === 0, 'a forged message was believed')
}

/** Beliefs about a member that come neither from that member nor from the observer's own probes, and log entries. */
function accepted({ sim, disturbed, figures }: Measurements): number {
  const wrong = sim.members
    .flatMap(({ swim }) => [...swim.peers.values()])
    .filter(
      ({ id, condition, reported: standing }) =>
        ![...disturbed].some(one => one.id === id) &&
        (condition === 'unreachable' || standing.status === 'left' || standing.status === 'stopped')
    )
  return wrong.length + sim.log.length + (figures['verdicts on healthy by healthy']?.[0] ?? 0)
}

function forgeMessage(sim: SwimSimulation, liar: Member, kept: readonly Packet[]): Packet {
  const to = pick(
    sim,
    sim.members.filter(one => one !== liar)
  )
  switch (draw(sim, 4)) {
    case 0: {
      const body = pick(sim, kept).body
      return { from: liar, to, body }
    }
    case 1:
      return accusation(sim, liar)
    default:
      return { from: liar, to, body: { type: 'swim', message: randomMessage(sim, liar) } }
  }
}

function randomMessage(sim: SwimSimulation, liar: Member): SwimMessage {
  const updates = Array.from({ length: draw(sim, UPDATES_MAX + 1) }, (): Update => {
    const subject = pick(sim, sim.members)
    const incarnation = pick(sim, [0, subject.swim.incarnation, subject.swim.incarnation + 1, 2 ** 32, INCARNATION_MAX])
    const witness = draw(sim, 2) === 0 ? subject.id : pick(sim, sim.members).id
    return {
      subject: subject === liar ? leaderOf(sim).id : subject.id,
      status: pick(sim, WORDS),
      incarnation,
      witness
    }
  })
  const words = { sequence: draw(sim, 200), incarnation: liar.swim.incarnation, updates }
  const target = pick(sim, sim.members).id
  switch (draw(sim, 4)) {
    case 0:
      return { type: 'ping', ...words }
    case 1:
      return { type: 'ack', ...words }
    case 2:
      return { type: 'ping-request', target, ...words }
    default:
      return { type: 'ping-answer', target, heard: false, ...words }
  }
}

function accusation(sim: SwimSimulation, liar: Member): Packet {
  const accusations = Array.from({ length: 8 }, () => {
    const { id: subject, swim } = pick(sim, sim.members)
    return {
      subject,
      incarnation: swim.incarnation,
      unreachable: true,
      missed: 99,
      denied: 3,
      silentTicks: 999,
      connected: false
    }
  })
  return {
    from: liar,
    to: leaderOf(sim),
    body: { type: 'report', incarnation: liar.swim.incarnation, accusations }
  }
}
