/** Reviews what the next version of a role does to its consumers, before the entry is written. */
import { HivemindError, type Loss, lossId } from '@hivemind/base'
import {
  type Drops,
  everyoneRuns,
  HANDOVERS_SINCE,
  holdersOf,
  type RoleSpec,
  recordsSuccessions,
  SUCCESSIONS_SINCE,
  typesTakenOver
} from '@hivemind/control'
import { type NextRole, replayError } from '../../../../roles/code/consumer-changes.ts'
import {
  consumerLosses,
  holdersError,
  planChange,
  predecessorsByHeir,
  reshapingError
} from '../../../../roles/code/consumer-losses.ts'
import type { AnyCall } from '../../../call/call.ts'
import { checkUpgradeFinished, isUpgradeFinished } from '../../../call/upgrade-gate.ts'
import { draft, proposeOne, waitForApplied } from '../../../call/write-commands.ts'
import { consumersOn } from '../consumer-backlogs.ts'

export interface ConsumerTerms {
  /** A rollback is not refused for what it leaves unread. Its consumers wait instead. */
  readonly isRollback: boolean
  /** Whether the change decides about the types that an earlier rollback has left without a reader. */
  readonly settlesDebts: boolean
  readonly accept: readonly string[] | undefined
}

export interface ConsumerReview {
  readonly losses: readonly Loss[]
  /** The fields to add to the entry. */
  readonly fields: Drops
  /** The consumers whose work each one takes over. */
  readonly predecessors: ReadonlyMap<string, readonly string[]>
}

const HOLDERS_MAX = 256

/** @throws {HivemindError} HIVE_CONSUMER_POSITION, HIVE_UPGRADE_PENDING */
export async function reviewConsumers(call: AnyCall, next: NextRole, terms: ConsumerTerms): Promise<ConsumerReview> {
  const { node } = call
  const { isRollback, settlesDebts, accept = [] } = terms
  const mismatch = replayError(node.control(), next) ?? holdersError(node.control(), next)
  if (mismatch !== null) throw new HivemindError(mismatch)
  const plans = planChange(node.control(), next)
  const predecessors = predecessorsByHeir(plans)
  // Under the rules of 0.1.8, a consumer that a rollback brings back waits for an admin.
  if (predecessors.size > 0 || next.consumes?.some(({ formerly }) => formerly !== undefined)) {
    const release = isRollback && !next.consumes?.some(({ formerly }) => formerly) ? HANDOVERS_SINCE : SUCCESSIONS_SINCE
    await checkUpgradeFinished(node, release, 'a consumer can continue the work of another one')
  }
  const hasNewParts = plans.some(({ heirs }) => heirs.some(({ kind }) => kind === 'new')) || predecessors.size > 0
  const stuck = hasNewParts && !isRollback ? await stuckConsumers(call, next.role) : []
  const error = isRollback ? null : reshapingError(plans, stuck)
  if (error !== null) throw new HivemindError(error)
  const drops = (node.control().roles.get(next.role)?.consumes ?? [])
    .map(({ name }) => name)
    .filter(name => accept.includes(lossId({ kind: 'skips', name: `${next.role}/${name}` })))
  return {
    losses: isRollback ? [] : consumerLosses(node.control(), plans, { settlesDebts, stuck }),
    fields: drops.length > 0 && (await hasSuccessions(call)) ? { drops } : {},
    predecessors
  }
}

/** A holder that does not answer is left out. If its parts do not meet, its consumer waits with a problem. */
async function stuckConsumers(call: AnyCall, name: string): Promise<string[]> {
  const control = call.node.control()
  const role = control.roles.get(name)
  const holders = role?.consumes === undefined ? [] : holdersOf(control, role).slice(0, HOLDERS_MAX)
  const answers = holders.map(async holder => await consumersOn(call, name, holder).catch(() => []))
  const all = (await Promise.all(answers)).flat()
  return all.filter(({ state }) => state !== 'running' && state !== 'starting').map(one => one.name)
}

const hasSuccessions = async ({ node }: AnyCall): Promise<boolean> =>
  everyoneRuns(node.control(), SUCCESSIONS_SINCE) && (await isUpgradeFinished(node, SUCCESSIONS_SINCE))

/** Successions begin with `upgrade finish`. In a new cluster, the first consumer writes that entry. */
export async function beginSuccessions(call: AnyCall, next: RoleSpec & { readonly role: string }): Promise<void> {
  const control = call.node.control()
  const isConcerned = next.consumes !== undefined || typesTakenOver(control, next.role, next).length > 0
  if (!isConcerned || recordsSuccessions(control) || !(await hasSuccessions(call))) return
  const reason = 'the cluster has its first consumer'
  const written = await proposeOne(call, draft(call, 'upgrade-finished', { release: SUCCESSIONS_SINCE }, { reason }))
  await waitForApplied(call, written.index)
}
