/** Carries out what `policy.ts` decides: switches lost nodes off, promotes their standbys, and reports what fails. */
import { type Problem, type ResourceRow, steadyNow } from '@hivemind/role'
import { FENCE_KIND, type Fence } from '../../shared/fence.ts'
import { promotionOrder } from '../standbys/promotion.ts'
import type { Host, PlacementContext, PlacementView } from '../view.ts'
import {
  type FailoverPlan,
  failoverWithheld,
  fenceFails,
  fenceUnconfirmed,
  guardedHosts,
  needsConfirmation,
  planFailover
} from './policy.ts'
import { findSwitch } from './power-switch.ts'

/** An attempt that fails is repeated after this time. */
const RETRY_MS = 30_000
const POLL_MS = 1_000
/** How long the result of a check holds. Providers limit the rate of requests. */
const CHECK_MS = { passed: 600_000, failed: 60_000 } as const

/** One failure of a node. */
interface Loss {
  readonly failedIndex: number | undefined
  /** When to switch the node off, or to try again, in milliseconds since 1970. */
  dueMs: number
  error: string | null
}

interface Check {
  readonly untilMs: number
  readonly error: string | null
}

const planFor = ({ id }: Host, { view, config }: PlacementContext): FailoverPlan =>
  planFailover(id, view, config.fence, steadyNow())

export class Fencing {
  /** Both are by the ID of the node. */
  readonly #losses = new Map<string, Loss>()
  readonly #checks = new Map<string, Check>()
  #isSwitching = false

  /**
   * Lift the fences of nodes that are back, begin the next power-off that is due, and promote standbys. A power-off can
   * take long, so it runs in the background, for one node at a time.
   */
  async update(context: PlacementContext): Promise<void> {
    const {
      view,
      config: { fence: settings }
    } = context
    for (const fence of view.fences) if (isBack(fence, view)) void liftFence(fence, context)
    const lost = guardedHosts(view, settings).filter(({ reachable }) => !reachable)
    for (const id of this.#losses.keys()) if (!lost.some(host => host.id === id)) this.#losses.delete(id)
    const [next] = lost
      .map(host => ({ host, loss: this.#lossOf(host, context) }))
      .filter(({ host }) => planFor(host, context).switchesOff)
      .sort((one, other) => one.loss.dueMs - other.loss.dueMs)
    if (next !== undefined) {
      if (performance.now() >= next.loss.dueMs && !this.#isSwitching) void this.#attempt(next.host, next.loss, context)
      else context.again(Date.now() + Math.max(next.loss.dueMs - performance.now(), POLL_MS))
    }
    for (const host of lost) await promote(host, context)
  }

  /** A new holder waits the whole time again, so that slow nodes can boot after a power cut of the whole cluster. */
  #lossOf({ id }: Host, { view, config }: PlacementContext): Loss {
    const failedIndex = view.members.get(id)?.failedIndex
    const known = this.#losses.get(id)
    if (known !== undefined && known.failedIndex === failedIndex) return known
    const loss = { failedIndex, dueMs: performance.now() + config.fence.seconds * 1_000, error: null }
    this.#losses.set(id, loss)
    return loss
  }

  async #attempt(host: Host, loss: Loss, context: PlacementContext): Promise<void> {
    this.#isSwitching = true
    loss.dueMs = performance.now() + RETRY_MS
    try {
      await switchOff(host, loss, context)
    } catch (error) {
      loss.error = (error as Error).message
      context.log('error', `${host.name} is not fenced: ${loss.error}`)
    }
    this.#isSwitching = false
    if (!context.signal.aborted) context.again(Date.now())
  }

  /** Test the power switch of each healthy node, so that a wrong ID or token shows before the switch is needed. */
  async check(context: PlacementContext): Promise<void> {
    const hosts = guardedHosts(context.view, context.config.fence).filter(({ reachable }) => reachable)
    for (const id of this.#checks.keys()) if (!hosts.some(host => host.id === id)) this.#checks.delete(id)
    for (const host of hosts.filter(({ id }) => performance.now() >= (this.#checks.get(id)?.untilMs ?? 0))) {
      const error = await findSwitch(host, context).then(
        ({ wasOff }) => (wasOff ? 'its machine is off while the node runs, so the ID of the machine is wrong' : null),
        ({ message }: Error) => message
      )
      if (context.signal.aborted) return
      this.#checks.set(host.id, { error, untilMs: performance.now() + CHECK_MS[error === null ? 'passed' : 'failed'] })
    }
  }

  problems(context: PlacementContext): readonly Problem[] {
    const {
      view,
      config: { fence: settings }
    } = context
    if (needsConfirmation(settings, view)) return [fenceUnconfirmed(view)]
    return guardedHosts(view, settings).flatMap(host => {
      const { switchesOff, obstacles } = planFor(host, context)
      const error = (host.reachable ? this.#checks : this.#losses).get(host.id)?.error ?? null
      return [
        ...(error !== null && (host.reachable || switchesOff) ? [fenceFails(host, error)] : []),
        ...(obstacles.length > 0 ? [failoverWithheld(host, obstacles)] : [])
      ]
    })
  }
}

async function switchOff(host: Host, { failedIndex }: Loss, context: PlacementContext): Promise<void> {
  const power = await findSwitch(host, context)
  const row = await orderFence(host, 'it is unreachable', context)
  // This node may itself be the one that is cut off. So it confirms that it still holds the role.
  await context.refresh()
  await context.confirm(1_000)
  const isSameLoss = (): boolean => context.view.members.get(host.id)?.failedIndex === failedIndex
  if (!isSameLoss() || !planFor(host, context).switchesOff) return
  const reason = await power.switchOff()
  if (isSameLoss()) await confirmFence(context.view.rows.get(row.id) ?? row, reason, context, failedIndex)
}

/** Orders one promotion at a time, because each order builds on those before it. The write brings the next view. */
async function promote(host: Host, context: PlacementContext): Promise<void> {
  if (planFor(host, context).promotions.length === 0) return
  try {
    await context.refresh()
    const { view } = context
    const [promotion] = planFor(host, context).promotions
    if (promotion === undefined) return
    const reason = `${host.name} is verified to be off, so its standby on ${promotion.host.name} is promoted`
    const cause = view.rows.get(host.fence?.id ?? '')?.changedIndex
    await context.propose(promotionOrder(promotion, view, steadyNow()), { cause, reason })
    context.log('info', reason)
  } catch (error) {
    context.log('warn', `a standby of ${host.name} is not promoted yet: ${(error as Error).message}`)
    context.again(Date.now() + POLL_MS)
  }
}

async function liftFence(fence: Fence, { resources, view, log }: PlacementContext): Promise<void> {
  const row = view.rows.get(fence.id)
  if (row === undefined) return
  try {
    await resources.remove(row, { reason: 'its node is back, or has left the cluster' })
    log('info', `${view.hosts.get(fence.node)?.name ?? fence.node} is back, and starts its guests again`)
  } catch (error) {
    log('warn', `the fence of ${fence.node} stays: ${(error as Error).message}`)
  }
}

/** Whether a fence can be lifted: its node is reachable again, or has left the cluster. */
const isBack = ({ node }: Fence, { hosts, members }: PlacementView): boolean =>
  !members.has(node) || hosts.get(node)?.reachable === true

/** Write the fence before the power-off. A node that sees its fence starts no guest that may restart elsewhere. */
export const orderFence = async (
  { id: node, name }: Host,
  reason: string,
  { resources, view }: Pick<PlacementContext, 'resources' | 'view'>
): Promise<ResourceRow> => {
  const present = view.fences.find(one => one.node === node)
  const row = present === undefined ? undefined : view.rows.get(present.id)
  const explanation = { cause: view.members.get(node)?.failedIndex, reason }
  return row ?? (await resources.create(FENCE_KIND, name, { definition: { node, isOff: false, reason } }, explanation))
}

/**
 * Record that the node is certainly off, which lets its guests start elsewhere.
 *
 * @param verified - the log index of the node's failure; absent if only a person says that the node is off
 */
export async function confirmFence(
  row: ResourceRow,
  reason: string,
  { resources }: Pick<PlacementContext, 'resources'>,
  verified?: number
): Promise<void> {
  const definition = { ...row.definition, isOff: true, reason, ...(verified !== undefined && { verified }) }
  await resources.change(row, { definition }, { cause: row.changedIndex, reason })
}
