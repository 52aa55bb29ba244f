/**
 * Polls the status of an application and shows its rollout until that ends. The cluster drives the rollout, so it goes
 * on if the command is interrupted.
 */

import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause, throwIfInterrupted } from '@hivemind/command'
import { formatDuration, printable } from '@hivemind/command/output'
import { withRetries } from '@hivemind/command/roles'
import type { AppStatus, Plan, ServiceStatus } from '@hivemind/contracts'
import { announcePlan } from '../cluster/announcements.ts'
import { fetchStatus, lastLinesOf } from '../cluster/requests.ts'
import { dataChangesOf } from './data-changes.ts'
import { isSuccess, plainResult, planText, type RolloutResult, resultOf, rolloutText } from './result.ts'

/** An answer costs the cluster time for each replica, so a large application is asked about less often. */
const POLL_MS = { least: 250, perReplica: 15, most: 1_000 } as const
/** Time for a node that answers from its copy of the log to learn of a new application. */
const ARRIVAL_MS = 30_000

export const followOptions = {
  detach: { kind: 'flag', about: 'Return once the request is accepted, without waiting for the rollout.' },
  wait: { kind: 'duration', value: 'TIME', default: '30m', about: 'Maximum time to wait for the rollout.' }
} as const
export interface FollowOptions {
  readonly detach?: boolean | undefined
  readonly wait?: number | undefined
  /** Whether the order is done although its release waits as a canary. */
  readonly mayBeCanary?: boolean
}

export async function showPlan(context: Context, plan: Plan): Promise<void> {
  context.output.show({ kind: 'ApplicationPlan', item: plan, text: style => planText(plan, style) })
  await announcePlan(context, plan, { yes: true })
}

/** Print the plan of an accepted order, then the progress and result of its rollout. @returns ok if it succeeded */
export async function followRollout(context: Context, plan: Plan, options: FollowOptions = {}): Promise<ExitCode> {
  const { output, progress } = context
  const beganMs = performance.now()
  progress.clear()
  if (output.form === 'table') output.write(`${planText(plan, output.style)}\n`)
  const { detach = false, wait = Infinity } = options
  const end = detach ? plainResult('ordered') : await awaitResult(context, plan, wait)
  const seconds = Math.round((performance.now() - beganMs) / 100) / 10
  const lastLines = await lastLinesOf(context, end.replica)
  const checkLines = await lastLinesOf(context, end.replica, true)
  const rollout = { ...plan, ...end, seconds, lastLines, checkLines }
  progress.clear()
  output.show({ kind: 'Rollout', item: rollout, text: style => rolloutText(rollout, style) })
  return isSuccess(end) && (end.outcome !== 'canary' || options.mayBeCanary === true) ? EXIT.ok : EXIT.failure
}

async function awaitResult(context: Context, plan: Plan, waitMs: number): Promise<RolloutResult> {
  const hint = `The cluster continues the rollout: hivemind app show ${plan.app}.`
  const beganMs = performance.now()
  const shown = new Map(plan.services.flatMap(({ service, action }) => (action === 'keep' ? [] : [[service, '']])))
  for (let isSeen = false, isExplained = false; ;) {
    const status = await withRetries(context, hint, async () => await fetchStatus(context, plan.app))
    const waitedMs = performance.now() - beganMs
    if (status === null && (isSeen || waitedMs > ARRIVAL_MS)) return plainResult('replaced')
    if (status !== null && status.version >= plan.version) {
      isSeen = true
      showProgress(context, status, shown)
      const end = resultOf(plan, status)
      if (end !== null) return { ...end, ...dataChangesOf(plan.release, status) }
      if (!isExplained) isExplained = explainFailure(context, plan, status)
    }
    if (waitedMs > waitMs) {
      const message = `release ${plan.release} of ${plan.app} is still not serving after ${formatDuration(waitMs)}`
      throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', message, { hint }))
    }
    const pollMs = Math.min(POLL_MS.most, (status?.replicas.length ?? 0) * POLL_MS.perReplica)
    await pause(Math.max(POLL_MS.least, pollMs), context.io.stop)
    throwIfInterrupted(context.io.stop, hint)
  }
}

/** Print why a release has failed at once, since the rollback can take minutes. @returns whether it has failed */
function explainFailure({ progress }: Context, { release }: Plan, { releases }: AppStatus): boolean {
  const failed = releases.find(one => one.release === release && one.state === 'failed')
  if (failed !== undefined) progress.print(`  release ${release} has failed: ${printable(failed.reason)}`)
  return failed !== undefined
}

const serviceText = ({ service, state, ready, wanted }: ServiceStatus): string =>
  `${service}: ${state}${state === 'finished' || wanted === 0 ? '' : `, ${ready} of ${wanted} ready`}`

/** @param shown - the last line about each service that changes */
function showProgress({ progress }: Context, { state, services, shadow }: AppStatus, shown: Map<string, string>): void {
  if (state === 'shadow') return progress.step(`shadow: ${shadow?.note || 'it begins'}`)
  if (state === 'rolling-back' || state === 'failed') return progress.step('the release has failed; rolling back')
  for (const one of services) {
    const line = serviceText(one)
    if (one.state === 'unchanged' || (shown.get(one.service) ?? line) === line) continue
    shown.set(one.service, line)
    progress.print(`  ${printable(line)}`)
  }
  const notes = services.flatMap(({ service, note }) => (note === '' ? [] : [`${service}: ${note}`]))
  progress.step(notes.slice(0, 3).join('; ') || 'waiting for the rollout to finish')
}
