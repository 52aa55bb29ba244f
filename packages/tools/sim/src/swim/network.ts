/**
 * Messages between members, and their connections.
 *
 * A message needs an open connection, takes a tick or two, and may be lost, which is harsher than the real transport
 * with its retransmissions. A connection with a silent end is closed after nine to twelve seconds, as by the keepalives
 * of `packages/core/net`, and dialled again until it succeeds.
 *
 * Pure.
 */
import { draw } from '@hivemind/base'
import { type Effect, type Input, step } from '@hivemind/swim'
import { percent } from '../random.ts'
import { handleIncarnation, handleReport } from './membership-log.ts'
import { type Body, type Member, type Packet, type SwimSimulation, schedule } from './simulation.ts'

/** Three missed keepalives of `packages/core/net`, three seconds each. */
const KEEPALIVE_TIMEOUT_TICKS = 450
const KEEPALIVE_TICKS = 150
/** Longest pause between two dials of one peer. */
const REDIAL_TICKS = 100

/** Perform the effects of a member's SWIM state machine. */
export function perform(sim: SwimSimulation, member: Member, effects: readonly Effect[]): void {
  for (const effect of effects) {
    if (effect.type === 'refuted') sim.tally.refuted++
    else if (effect.type === 'condition') {
      member.stale = true
      const subject = sim.byId.get(effect.peer)
      if (subject !== undefined) sim.onCondition?.(member, subject, effect.condition)
    } else {
      const to = sim.byId.get(effect.to)
      if (to !== undefined) send(sim, member, to, { type: 'swim', message: effect.message })
    }
  }
}

export const give = (sim: SwimSimulation, member: Member, input: Input): void =>
  perform(sim, member, step(member.swim, input))

/** Send a message if there is a connection. */
export function send(sim: SwimSimulation, from: Member, to: Member, body: Body): void {
  if (from.status !== 'up' || !from.swim.open.has(to.id)) return
  sim.tally.sent++
  const packet = { from, to, body }
  sim.onSend?.(packet)
  if (sim.isCut(from, to) || percent(sim, sim.lossPercent)) sim.tally.lost++
  else fly(sim, packet)
}

function fly(sim: SwimSimulation, packet: Packet): void {
  const at = sim.tick + 1 + draw(sim, sim.jitterTicks + 1)
  const due = sim.flying.get(at)
  if (due === undefined) sim.flying.set(at, [packet])
  else due.push(packet)
}

/** Deliver a message; a blocked member gets it later. */
export function deliver(sim: SwimSimulation, packet: Packet): void {
  const { from, to, body } = packet
  if (to.status === 'blocked') return void to.inbox.push(packet)
  if (to.status !== 'up') return
  switch (body.type) {
    case 'opened':
    case 'closed':
    case 'gone':
      return give(sim, to, { type: body.type, peer: from.id })
    case 'report':
      give(sim, to, { type: 'heard', peer: from.id })
      return handleReport(sim, to, from, body)
    case 'swim':
      handleIncarnation(sim, to, from, body.message.incarnation)
      give(sim, to, { type: 'message', from: from.id, message: body.message })
  }
}

export const canCommunicate = (sim: SwimSimulation, one: Member, other: Member): boolean =>
  one.status === 'up' && other.status === 'up' && !sim.isCut(one, other) && !sim.isCut(other, one)

/** Connect two members, with retries until one of them restarts. */
export function connect(sim: SwimSimulation, one: Member, other: Member): void {
  if (one === other || (one.swim.open.has(other.id) && other.swim.open.has(one.id))) return
  if (canCommunicate(sim, one, other)) return both(sim, one, other, 'opened')
  const isOver = sameLives(one, other)
  schedule(sim, 1 + draw(sim, REDIAL_TICKS), () => {
    if (!isOver()) connect(sim, one, other)
  })
}

/** Whether one of the two has restarted since; a restarted member dials by itself. */
function sameLives(one: Member, other: Member): () => boolean {
  const boots = [one.boot, other.boot]
  return () => one.boot !== boots[0] || other.boot !== boots[1] || isGone(one) || isGone(other)
}

const isGone = ({ status }: Member): boolean => status === 'down' || status === 'away'

function both(sim: SwimSimulation, one: Member, other: Member, type: 'opened' | 'closed'): void {
  deliver(sim, { from: one, to: other, body: { type } })
  deliver(sim, { from: other, to: one, body: { type } })
}

/** When a process ends, its operating system closes its connections. */
export function closeAll(sim: SwimSimulation, member: Member): void {
  for (const id of member.swim.open) {
    const peer = sim.byId.get(id)
    if (peer !== undefined)
      schedule(sim, 1, () => {
        deliver(sim, { from: member, to: peer, body: { type: 'closed' } })
        if (!sim.isCut(peer, member))
          schedule(sim, 1, () => {
            probeConnection(sim, member, peer)
          })
      })
  }
}

/** After a lost connection the peer dials again: a refused connection proves that the process is gone. */
function probeConnection(sim: SwimSimulation, member: Member, peer: Member): void {
  if (isGone(member)) deliver(sim, { from: member, to: peer, body: { type: 'gone' } })
}

/** Two members can no longer reach each other: if that lasts, both close the connection. */
export function missKeepalives(sim: SwimSimulation, one: Member, other: Member): void {
  if (!one.swim.open.has(other.id)) return
  const isOver = sameLives(one, other)
  const turns = [one.statusChanges, other.statusChanges]
  schedule(sim, KEEPALIVE_TIMEOUT_TICKS + draw(sim, KEEPALIVE_TICKS), () => {
    const isSame = one.statusChanges === turns[0] && other.statusChanges === turns[1]
    if (isOver() || !isSame || canCommunicate(sim, one, other)) return
    both(sim, one, other, 'closed')
    connect(sim, one, other)
  })
}
