/** `hivemind backup verify --app`: the newest backup must bring up an isolated copy of its application. */
import { randomBytes } from 'node:crypto'
import type { ExitCode } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { APPLICATION_LIMITS, type RestorePlan, type RestoreRequest } from '@hivemind/contracts'
import { askDeployer } from '../deployer.ts'
import { withRetries } from '../retry.ts'
import { awaitRestore, restorePlanText, showEnding } from './follow.ts'

const WAIT_MS = 86_400_000

/** If this command is interrupted, the deployer deletes the copy by itself. */
export async function verifyApplication (context: Context, name: string): Promise<ExitCode> {
  const { output } = context
  const suffix = `-verify-${randomBytes(3).toString('hex')}`
  const as = name.slice(0, APPLICATION_LIMITS.nameLengthMax - suffix.length) + suffix
  const request: RestoreRequest = { name, as, temporary: true }
  const plan = await askDeployer<RestorePlan>(context, 'app-restore', request)
  if (output.form === 'table') output.write(`${restorePlanText({ ...plan, notes: [] }, output.style)}\n`)
  const end = await awaitRestore(context, plan, WAIT_MS)
  await withRetries(context, `Remove the copy: hivemind app remove ${as}.`, async () =>
    await askDeployer(context, 'app-remove', { name: as }))
  const verdict = end.outcome === 'restored' ? 'works: a copy has passed its checks' : `has not passed: ${end.reason}`
  return showEnding(context, plan, end, `the backup of ${name} from ${plan.restore.at} ${verdict}`)
}
