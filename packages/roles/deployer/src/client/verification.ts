/** `hivemind backup verify --app` tests the newest backup of an application in a temporary copy. */

import { randomBytes } from 'node:crypto'
import type { ExitCode } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { withRetries } from '@hivemind/command/roles'
import { APPLICATION_LIMITS, type RestorePlan, type RestoreRequest } from '@hivemind/contracts'
import { announcePlan } from './cluster/announcements.ts'
import { askDeployer } from './cluster/requests.ts'
import {
  ASK,
  awaitRestore,
  LACKS_RESOURCES,
  type RestoreResult,
  restorePlanText,
  showResult
} from './commands/restore.ts'
import { applicationNameOf } from './names.ts'

const VERIFY_WAIT_MS = 86_400_000

/** By its suffix, `coversApp` closes the copy to the tokens that do not cover its source. An `x` marks a cut name. */
export function temporaryNameOf(source: string): string {
  const digits = randomBytes(3).toString('hex')
  const head = source.slice(0, APPLICATION_LIMITS.nameLengthMax - `-verify-${digits}`.length)
  return `${head}-verify-${head === source ? digits : `x${digits.slice(1)}`}`
}

/**
 * Restore the newest backup into an isolated copy, which must pass its health checks, and remove the copy. If the
 * command is interrupted, the deployer removes the copy itself.
 */
export async function verifyApplication(context: Context, given: string): Promise<ExitCode> {
  const name = applicationNameOf(given)
  const { output } = context
  const as = temporaryNameOf(name)
  const request: RestoreRequest = { name, as, temporary: true }
  const plan = await askDeployer<RestorePlan>(context, ASK, request)
  if (output.form === 'table') output.write(`${restorePlanText({ ...plan, notes: [] }, output.style)}\n`)
  await announcePlan(context, plan, { yes: true })
  const checked = await awaitRestore(context, plan, { waitMs: VERIFY_WAIT_MS })
  await withRetries(
    context,
    `Remove the copy: hivemind app remove ${as}.`,
    async () => await askDeployer(context, 'app-remove', { name: as })
  )
  const { end, verdict } = verdictOf(plan, checked)
  return showResult(context, plan, end, `the backup of ${name} from ${plan.restore.at} ${verdict}`)
}

/** A database passes its checks on an empty volume too, so they say nothing about a volume that the backup lacks. */
export function verdictOf(
  { restore: { volumes, lacking = [], unsaved } }: RestorePlan,
  checked: RestoreResult
): { readonly end: RestoreResult; readonly verdict: string } {
  if (['failed', 'stalled'].includes(checked.outcome) && LACKS_RESOURCES.test(checked.reason))
    return {
      end: { ...checked, outcome: 'unverified' },
      verdict: `could not be verified, because its copy lacks memory or a node: ${checked.reason}`
    }
  if (checked.outcome !== 'restored') return { end: checked, verdict: `has not passed: ${checked.reason}` }
  const gaps = [
    ...(lacking.length === 0 ? [] : [`it lacks the volume ${lacking.join(', ')}, which needs a new backup`]),
    ...(unsaved === undefined ? [] : [`${unsaved.cause}. ${unsaved.remedy}`])
  ]
  const reason = gaps.join('; ')
  if (gaps.length > 0) return { end: { ...checked, outcome: 'partial', reason }, verdict: `is partial: ${reason}` }
  const empty = volumes.filter(({ from }) => from === 'nothing').map(({ name }) => name)
  const note = empty.length === 0 ? '' : `, with these volumes empty: ${empty.join(', ')}`
  return { end: checked, verdict: `works: a copy has passed its checks${note}` }
}
