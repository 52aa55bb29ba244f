/** Sends a compiled application to the deployer: for its plan, and as an order. */
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf, usageError } from '@hivemind/command'
import { canAsk, confirm } from '@hivemind/command/input'
import { printable } from '@hivemind/command/output'
import type { Project } from '@hivemind/compose'
import { type ApplyRequest, type Plan, PREVIEW_SECONDS_MAX } from '@hivemind/contracts'
import { askDeployer } from './deployer.ts'
import { NOT_ORDERED, withRetries } from './retry.ts'

export const canaryOption = {
  kind: 'text', value: 'PERCENT', about: 'Give the new release only that share of the requests, until it is promoted.'
} as const

/** @throws {HivemindError} HIVE_CLI_USAGE */
export function percentOf (text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (!/^[1-9]\d?%?$/.test(text)) throw usageError(`--canary must be 1% to 99%; found "${text}"`)
  return Number.parseInt(text, 10)
}

export const expiresOption = {
  kind: 'duration', value: 'TIME', minimum: 1_000,
  about: 'Create a preview, which is deleted with its volumes this long after its last apply.'
} as const

/** @throws {HivemindError} HIVE_CLI_USAGE */
export function lifetimeOf (ms: number | undefined): number | undefined {
  if (ms === undefined) return undefined
  if (ms > 1_000 * PREVIEW_SECONDS_MAX) throw usageError('--expires must be at most 365d')
  return Math.ceil(ms / 1_000)
}

export const projectNotes = async ({ notes }: Project): Promise<readonly string[]> =>
  (await import('@hivemind/compose')).formatNotes(notes)

export const tryOrder = async (context: Context, request: ApplyRequest): Promise<Plan> =>
  await withRetries(
    context,
    NOT_ORDERED,
    async () => await askDeployer(context, 'app-apply', request, { dryRun: true })
  )

/** @throws {HivemindError} HIVE_CLI_REFUSED */
export function throwIfRefused ({ refusals }: Plan): void {
  if (refusals.length > 0) throw new HivemindError(errorOf('HIVE_CLI_REFUSED', refusals.join('; ')))
}

/** On a terminal, ask before an order deletes data. A script gets the warning of the plan. */
export async function confirmLosses (context: Context, request: ApplyRequest, yes: boolean): Promise<void> {
  if (yes || !canAsk(context)) return
  const { app, losses = [] } = await tryOrder(context, request)
  if (losses.length > 0) await confirm(context, false, app, `delete ${printable(losses.join('; and '))}`)
}

/** With its `version`, a request that is sent twice takes effect once. */
export async function sendOrder (
  context: Context, request: ApplyRequest & { readonly version: number }, reason: string | undefined
): Promise<Plan> {
  const { version, ...wanted } = request
  const left = `The cluster may have the order: hivemind app history ${request.application.name}.`
  return await withRetries(context, left, async isRepeated => {
    const now = isRepeated ? await askDeployer<Plan>(context, 'app-apply', wanted, { dryRun: true }) : null
    // Only the answer was lost.
    if (now !== null && now.version !== version && !now.changed) return { ...now, changed: true }
    return await askDeployer<Plan>(context, 'app-apply', request, { reason })
  })
}
