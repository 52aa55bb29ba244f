/** The steps before a member leaves or is removed: the checks, and its teardown. */
import { type ErrorDetails, HivemindError, index, type Loss, lossRefusal, refusedLosses } from '@hivemind/base'
import { everyoneRuns, isDraining, isUnreachable, PREPARATION_SINCE, teardownFailures } from '@hivemind/control'
import type { MemberView } from '@hivemind/kernel'
import { expectNoData } from '../../../membership/node-data.ts'
import { awaitTeardown } from '../../../membership/teardown-wait.ts'
import { TEARDOWN_SUBJECT } from '../../../roles/process/withheld-errors.ts'
import type { AnyCall } from '../../call/call.ts'
import { acceptedIn, checkDrainLosses, type LossTerms } from '../../call/loss-checks.ts'
import { isUpgradeFinished } from '../../call/upgrade-gate.ts'
import { draft, proposeOne } from '../../call/write-commands.ts'
import { keptErrors } from '../workloads/role-errors.ts'

/** A request waits for this share of its time, which leaves the rest for reading the errors and for the removal. */
const WAIT_SHARE = 0.5

/** @throws {HivemindError} HIVE_MEMBER_DATA */
export async function checkNoData({ node, deadlineMs }: AnyCall, member: MemberView): Promise<void> {
  const published = await node.hostFacts(member.id, deadlineMs)
  expectNoData(node.control(), member, published)
}

/** Before `upgrade finish`, the roles of a member clean up after its removal, and nobody waits for them. */
export async function canTearDown({ node }: Pick<AnyCall, 'node'>, { id }: MemberView): Promise<boolean> {
  if (isUnreachable(node.control(), id) || !everyoneRuns(node.control(), PREPARATION_SINCE)) return false
  return await isUpgradeFinished(node, PREPARATION_SINCE)
}

/**
 * Have a member torn down, and wait for that. A request that finds a failed attempt begins another one, unless it
 * accepts the failures.
 *
 * @throws {HivemindError} HIVE_LOSS_REFUSED; as `awaitTeardown`
 */
export async function tearDown(
  call: AnyCall,
  member: MemberView,
  terms: LossTerms & { readonly reason: string | undefined }
): Promise<void> {
  const { node, deadlineMs } = call
  const refusedOf = (failed: readonly string[]): readonly Loss[] =>
    refusedLosses(
      failed.map(role => skippedTeardown(role, member.name)),
      acceptedIn(terms)
    )
  if (!(await canTearDown(call, member))) {
    // Stopping its agent does not end a failure that the member has reported.
    const unaccepted = refusedOf(node.control().members.get(member.id)?.departure?.report?.failed ?? [])
    if (unaccepted.length > 0) throw new HivemindError(lossRefusal(unaccepted))
    return
  }
  if (!isDraining(node.control(), member.id)) await checkDrainLosses(call, member, terms) // A teardown drains too.
  const known = node.control().members.get(member.id)
  const isFailed = refusedOf(teardownFailures(known) ?? []).length > 0
  const leaving = draft(call, 'member-leaving', { member: member.id }, { reason: terms.reason })
  if (known?.departure === undefined || isFailed)
    await node.waitForApplied(index((await proposeOne(call, leaving)).index), deadlineMs)
  const refused = refusedOf(await awaitTeardown(node.control, member, deadlineMs * WAIT_SHARE))
  if (refused.length > 0) throw new HivemindError(await teardownError(call, member, refused))
}

const skippedTeardown = (role: string, node: string): Loss => ({
  kind: 'skips',
  name: role,
  text: `skips the teardown of role ${role} on ${node}, which has failed`,
  remedy: `Repair the role, and try again. ${node} serves nothing meanwhile; to keep it: hivemind node drain ${node} --undo.`
})

/** The errors of a team's role are not in the log, so the member is asked for them. */
async function teardownError(call: AnyCall, { id }: MemberView, refused: readonly Loss[]): Promise<ErrorDetails> {
  const explained = refused.map(async loss => {
    const error = (await keptErrors(call, id, loss.name, [TEARDOWN_SUBJECT])).get(TEARDOWN_SUBJECT)
    return error === undefined ? loss : { ...loss, text: `${loss.text}: ${error}` }
  })
  return { ...lossRefusal(await Promise.all(explained)), changed: 'unknown' }
}
