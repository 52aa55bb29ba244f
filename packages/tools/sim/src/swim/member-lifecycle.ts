/**
 * Kills, blocks, stops, starts, adds and removes members.
 *
 * Pure.
 */
import { draw, ticks } from '@hivemind/base'
import { tickMember } from './clock.ts'
import { peersOf, watchProbeSet } from './failure-reports.ts'
import { append } from './membership-log.ts'
import { closeAll, connect, deliver, give, missKeepalives } from './network.ts'
import { type Member, newMember, newSwim, type SwimSimulation, schedule } from './simulation.ts'

/** With a tick this late, the agent reports that it was blocked (kernel/step.ts). */
const STALL_TICKS = 5
/** Time to announce a stop before the process ends (kernel/shutdown.ts). */
const STOP_TICKS = 3

function setStatus(sim: SwimSimulation, member: Member, boot: Member['status']): void {
  member.status = boot
  member.statusChanges++
  member.since = sim.tick
}

/** Kill the process; its connections close. */
export function killMember(sim: SwimSimulation, member: Member): void {
  if (member.status === 'down' || member.status === 'away') return
  setStatus(sim, member, 'down')
  member.inbox.length = 0
  closeAll(sim, member)
}

/** Stop gracefully: announce it, then end the process. */
export function stopMember(sim: SwimSimulation, member: Member): void {
  give(sim, member, { type: 'stop' })
  schedule(sim, STOP_TICKS, () => {
    killMember(sim, member)
  })
}

/** Restart with what is on disk: the log so far. */
export function startMember(sim: SwimSimulation, member: Member): void {
  if (member.status !== 'down') return
  setStatus(sim, member, 'up')
  member.boot++
  member.swim = newSwim(sim, member.id, member.boot)
  member.swim.now = ticks(0)
  watchProbeSet(sim, member)
  for (const peer of peersOf(sim, member))
    schedule(sim, 1 + draw(sim, 10), () => {
      connect(sim, member, peer)
    })
}

/** Block the event loop. Peers may find the connections dead. */
export function block(sim: SwimSimulation, member: Member): void {
  if (member.status !== 'up') return
  setStatus(sim, member, 'blocked')
  for (const id of member.swim.open) {
    const peer = sim.byId.get(id)
    if (peer !== undefined) missKeepalives(sim, member, peer)
  }
}

/** Unblock the event loop: first the timer fires, which shows the delay, then waiting messages are handled. */
export function unblock(sim: SwimSimulation, member: Member): void {
  if (member.status !== 'blocked') return
  const late = sim.tick - member.since
  setStatus(sim, member, 'up')
  if (late >= STALL_TICKS) give(sim, member, { type: 'stalled', ticks: late })
  tickMember(sim, member)
  for (const packet of member.inbox.splice(0)) deliver(sim, packet)
}

/** Add a member with an entry. */
export function joinMember(sim: SwimSimulation): Member {
  const member = { ...newMember(sim, sim.members.length), applied: sim.log.length, since: sim.tick }
  sim.members.push(member)
  sim.byId.set(member.id, member)
  sim.observes.set(member.id, new Set())
  append(sim, 'joined', member, 0)
  watchProbeSet(sim, member)
  for (const voter of sim.voters) connect(sim, member, voter)
  return member
}

/** Remove a member with an entry; its process ends a moment later. */
export function removeMember(sim: SwimSimulation, member: Member): void {
  append(sim, 'left', member, 0)
  schedule(sim, STOP_TICKS, () => {
    give(sim, member, { type: 'leave' })
    schedule(sim, STOP_TICKS, () => {
      killMember(sim, member)
      if (member.status === 'down') setStatus(sim, member, 'away')
    })
  })
}
