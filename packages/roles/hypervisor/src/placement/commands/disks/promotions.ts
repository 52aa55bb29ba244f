/** The asks behind `hivemind volume promote`, which runs in the client because it shows the loss before it asks. */
import { hasDisks, membershipOf, type PromotionPlan, type PromotionProgress } from '@hivemind/contracts'
import { defineAsk, remedyText, steadyNow } from '@hivemind/role'
import * as z from 'zod'
import { isStandby, type Vm } from '../../../shared/vm.ts'
import { volumeName } from '../../../shared/volume.ts'
import { expectOpen } from '../../checks/admin-only.ts'
import { isReachable } from '../../cluster/nodes.ts'
import { expectNoPendingJob, isService } from '../../cluster/replicas.ts'
import { guestState, hasStarted } from '../../guests/state.ts'
import { failoverLines, moveLosses } from '../../losses/moves.ts'
import { fetchRefusal } from '../../scheduler/transfers.ts'
import { standbyGroupOf } from '../../standbys/groups.ts'
import { servicesOf } from '../../standbys/nodes.ts'
import { lossBeginOf, promotionOf, promotionOrder } from '../../standbys/promotion.ts'
import { refusedPromotionRemedy, stepsAfterForce } from '../../standbys/unfit-nodes.ts'
import type { PlacementAskContext, PlacementView } from '../../view.ts'
import { type Asks, WRITE_ONE } from '../asks.ts'
import { findVolume } from './volumes.ts'

const request = z.strictObject({
  name: volumeName.describe('Name of the volume.'),
  force: z.boolean().default(false).describe('Promote the standby as it is, even if its node lacks room.'),
  lossless: z.boolean().default(false).describe('Refuse the promotion if data would be lost.')
})

/** Order a switchover, which loses nothing. If the node is unreachable or with `force`, order a failover instead. */
async function promote(
  { name, force, lossless }: z.output<typeof request>,
  context: PlacementAskContext
): Promise<PromotionPlan> {
  await context.refresh()
  const { view } = context
  const refusal = (why: string, remedy = ''): Error =>
    new Error(`${name} cannot be promoted: ${why}. Nothing was changed${remedy && `. ${remedy}`}`)
  const volume = findVolume(name, view)
  const group = standbyGroupOf(volume, view)
  if (group === undefined) throw refusal('it has no standby')
  const promotion = promotionOf(group, view, !force)
  if (typeof promotion === 'string') {
    const forced = promotionOf(group, view, false)
    if (typeof forced === 'string') throw refusal(promotion)
    throw refusal(forced.obstacle ?? promotion, remedyText(refusedPromotionRemedy(forced.host, group, view)))
  }
  const { host, obstacle } = promotion
  const isAway = !isReachable(group.node, view)
  const mode = force || isAway ? 'failover' : 'switchover'
  const separation = mode === 'switchover' ? fetchRefusal(host, group.node, view) : undefined
  if (separation !== undefined) throw refusal(`${host.name} would miss the last changes, because ${separation}`)
  if (mode === 'switchover') expectNoPendingJob(volume, view)
  else if (lossless) throw refusal('its last changes would be lost')
  // Without its node, any operator may bring the service back. With it, a failover would only drop the last changes.
  if (mode === 'failover' && !isAway) expectOpen(group.volumes, context)
  const moved = [...group.volumes, ...(isAway ? [] : group.guests)]
  context.announce(...(mode === 'failover' ? failoverLines(moved, view) : moveLosses(moved, view)))
  await context.propose(promotionOrder(promotion, view, steadyNow(), mode), { reason: `a ${mode} was ordered` })
  return {
    volumes: promotion.volumes.map((one, index) => ({ name: one.volumeName, id: promotion.standbys[index]?.id ?? '' })),
    from: view.hosts.get(group.node)?.name ?? '',
    to: host.name,
    ...(obstacle !== undefined && { warning: `${obstacle}. ${remedyText(stepsAfterForce(host, group, view))}` }),
    losesAfter: mode === 'failover' ? lossBeginOf(promotion.receivedAt, group.node, view, steadyNow()) : null,
    containers: servicesOf(group).length,
    reinstalls: group.guests.filter(vm => isAway && vm.type === 'container' && hasDisks(vm)).map(vm => vm.name)
  }
}

const progressRequest = z.strictObject({
  id: z.string().max(128).describe('Id of the first volume of the plan, which is renamed last.'),
  containers: z
    .int()
    .min(0)
    .default(0)
    .describe('Number of containers that must be running for the promotion to complete.')
})

/** The progress after the switch: the promotion is done when enough containers run again. */
function startOf(volume: Vm, containers: number, view: PlacementView): PromotionProgress {
  const guests = (standbyGroupOf(volume, view)?.guests ?? []).map(vm => ({ vm, ...guestState(vm, view) }))
  const working = guests.filter(({ vm }) => isService(vm) && hasStarted(vm, view))
  if (working.length >= containers) return { phase: 'done', problem: '' }
  const failing = guests.find(({ problem }) => problem !== '')
  return { phase: 'starting', problem: failing === undefined ? '' : `${failing.vm.name}: ${failing.problem}` }
}

function progressOf({ id, containers }: z.output<typeof progressRequest>, view: PlacementView): PromotionProgress {
  const head = view.vms.get(id)
  if (head === undefined) return { phase: 'failed', problem: 'its standby is gone' }
  const { problem } = head
  if (!isStandby(head)) return startOf(head, containers, view)
  const { phase = 'cancelled' } = membershipOf(head)?.head ?? {}
  if (phase === 'cancelled') return { phase: 'failed', problem: problem || 'its promotion was cancelled' }
  return { phase: phase === 'filling' ? 'preparing' : phase, problem }
}

export const promotionAsks: Asks = {
  'volume-promote': defineAsk(request, promote, { ...WRITE_ONE, announces: true }),
  'volume-promotion': defineAsk(
    progressRequest,
    async (input, context) => {
      await context.refresh()
      return progressOf(input, context.view)
    },
    { reads: true }
  )
}
