/**
 * The failure detector (SWIM) of this node: its inputs, its effects, and the members that it probes.
 *
 * Pure.
 */

import type { NodeId } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import {
  dropRemovedSubjects,
  FULL_MESH_MAX,
  isStopped,
  OBSERVERS,
  probeSetOf,
  type Input as SwimInput,
  step as stepSwim,
  updateRings
} from '@hivemind/swim'
import type { Effects } from '../effect.ts'
import type { Kernel } from '../state.ts'

/** Its suspicions are shown and reported to the leader. Only the log makes a member unreachable. */
export function stepFailureDetector(kernel: Kernel, input: SwimInput, effects: Effects): void {
  for (const effect of stepSwim(kernel.swim, input)) {
    if (effect.type === 'send') {
      effects.push({
        type: 'send',
        lane: 'early',
        to: effect.to,
        framed: { protocol: 'swim', message: effect.message }
      })
      continue
    }
    if (effect.type === 'refuted') {
      const { by, incarnation } = effect
      const name = kernel.control.members.get(by)?.name
      effects.push({
        type: 'note',
        lane: 'early',
        level: 'info',
        message: 'refuted a suspicion of this node',
        fields: { by, name, incarnation }
      })
      continue
    }
    kernel.observing.changed = true
    kernel.conditions.set(effect.peer, { condition: effect.condition, since: kernel.tick })
    const watched = kernel.swim.peers.get(effect.peer)
    const stopped = watched !== undefined && isStopped(kernel.swim, watched)
    effects.push({
      type: 'note',
      lane: 'early',
      level: effect.condition === 'unreachable' && !stopped ? 'warn' : 'info',
      message: `peer ${stopped ? 'stops' : `is ${effect.condition}`}`,
      fields: { peer: effect.peer, name: kernel.control.members.get(effect.peer)?.name, ...effect.evidence }
    })
  }
}

/**
 * Whether a member was just admitted and still loads the state. Its event loop may stand still for seconds then, so its
 * silence counts later. It advertises its addresses as soon as it has caught up.
 */
const hasJustJoined = ({ control, startIndex, advertised }: Kernel, id: NodeId): boolean =>
  !advertised.has(id) && (control.members.get(id)?.joinedIndex ?? 0) > startIndex

/** The members changed: choose the members to probe, and those that send indirect probes for this node. */
export function updateProbeSet(kernel: Kernel, effects: Effects): void {
  const { control, observing, self } = kernel
  updateRings(
    observing.rings,
    [...control.members.keys()].filter(id => !isUnreachable(control, id))
  )
  dropRemovedSubjects(observing)
  observing.probeSet = observing.rings.places.has(self) ? probeSetOf(observing.rings, self) : []
  const small = observing.rings.places.size <= FULL_MESH_MAX
  const indirectProbers = small ? observing.probeSet : control.voters.filter(id => id !== self)
  const confirmers = small ? Math.max(0, observing.rings.places.size - 2) : OBSERVERS - 1
  const arriving = observing.probeSet.filter(id => hasJustJoined(kernel, id))
  const peers = observing.probeSet
  const { voters } = control
  stepFailureDetector(kernel, { type: 'watch', peers, indirectProbers, voters, confirmers, arriving }, effects)
  for (const id of kernel.conditions.keys()) {
    if (!kernel.swim.peers.has(id) && !isUnreachable(control, id)) kernel.conditions.delete(id)
  }
}
