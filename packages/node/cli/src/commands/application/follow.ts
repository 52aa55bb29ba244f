/** Shows a rollout until it ends. The cluster drives it, so the end of this command changes nothing. */
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause, throwIfInterrupted } from '@hivemind/command'
import { formatDuration, paint, printable, sign, type Style } from '@hivemind/command/output'
import { outputLine, sendCommand } from '@hivemind/command/roles'
import type { AppStatus, Plan, ReleaseStatus, RouteShadow, ServiceStatus } from '@hivemind/contracts'
import { shadowReportText } from '../shadow/report-text.ts'
import { statusOf } from './deployer.ts'
import { planText } from './plan-text.ts'
import { withRetries } from './retry.ts'

/** An answer costs the cluster time for each replica, so a large application is asked about less often. */
const POLL_MS = { least: 250, aReplica: 15, most: 1_000 } as const
const LAST_LINES = 20
/** Time for a node that answers from its copy of the log to learn of a new application. */
const ARRIVAL_MS = 30_000
const LOGS = {
  name: 'vm logs', ask: 'vm-logs', reads: true, fields: [], next: { role: 'hypervisor', ask: 'logs', reads: true }
} as const

export const followOptions = {
  detach: { kind: 'flag', about: 'Return when the cluster has the order, without waiting for the rollout.' },
  wait: { kind: 'duration', value: 'TIME', default: '30m', about: 'Maximum time to wait for the rollout.' }
} as const
export interface FollowOptions {
  readonly detach?: boolean | undefined
  readonly wait?: number | undefined
  /** Whether the order is done although its release waits as a canary. */
  readonly mayBeCanary?: boolean
}

export interface Ending {
  /**
   * `ordered`: nobody has waited for it. `replaced`: a later order has come first. `shadowed`: it has ended with its
   * shadow.
   */
  readonly outcome: 'ordered' | 'serving' | 'canary' | 'shadowed' | 'rolled-back' | 'failed' | 'replaced'
  /** The release that serves; 0 for none, or if it is not known. */
  readonly serving: number
  readonly reason: string
  /** The guest that shows a failure; empty for none. */
  readonly replica: string
  /** Only if it had a shadow: its verdict, and the report of each route. */
  readonly verdict?: ReleaseStatus['verdict']
  readonly shadows?: readonly RouteShadow[]
}

/** The result of a command that orders a release. */
export interface Rollout extends Plan, Ending {
  readonly seconds: number
  readonly lastLines: readonly string[]
  /** What the health check of that replica has printed, if it has failed. */
  readonly checkLines?: readonly string[]
}

const ending = (outcome: Ending['outcome'], serving = 0): Ending => ({ outcome, serving, reason: '', replica: '' })

/** Pure. @returns null while the rollout goes on */
export function endingOf (plan: Plan, status: AppStatus): Ending | null {
  const end = outcomeOf(plan, status)
  const { verdict = '' } = status.releases.find(one => one.release === plan.release) ?? {}
  if (end === null) return null
  if (status.shadow?.release === plan.release) return { ...end, verdict, shadows: status.shadow.reports }
  return end.outcome === 'shadowed' ? { ...end, verdict } : end // A later order has followed it.
}

function outcomeOf ({ release, version, services }: Plan, status: AppStatus): Ending | null {
  const { state, serving } = status
  if (status.version < version) return null
  const own = status.releases.find(one => one.release === release)
  if (own?.state === 'failed') {
    if (state === 'rolling-back' && status.wanted === release) return null
    return { outcome: serving === 0 ? 'failed' : 'rolled-back', serving, reason: own.reason, replica: own.replica }
  }
  if (own?.state === 'shadowed') return { outcome: 'shadowed', serving, reason: own.reason, replica: own.replica }
  // After a failure, and during a shadow, the release before it serves, and can be scaled.
  const isCurrent = status.wanted === release || (serving === release && status.version === version)
  if (state === 'removing' || !isCurrent) return ending('replaced', serving)
  if (state === 'canary') return status.services.some(lacksReplicas) ? null : ending('canary', serving)
  const isShrinking = services.some(({ service, action }) => action === 'scale' && hasSurplus(service, status))
  const isSettled = state === 'settled' || (state === 'shadow' && !status.services.some(lacksReplicas))
  if (serving !== release || isShrinking) return null
  return isSettled ? ending('serving', serving) : state === 'incomplete' ? endingBesideLack(services, status) : null
}

/** The order is done if only services that it has left alone lack replicas, as when their node is off. */
function endingBesideLack (changes: Plan['services'], { services, serving }: AppStatus): Ending | null {
  const changed = changes.filter(({ action }) => action !== 'keep').map(({ service }) => service)
  const lacking = services.filter(lacksReplicas)
  if (changed.length === 0 || lacking.some(({ service }) => changed.includes(service))) return null
  const reason = lacking.map(({ service, ready, wanted, note }) =>
    `${service} has ${ready} of ${wanted} replicas${note && `: ${note}`}`).join('; ')
  return { ...ending('serving', serving), reason }
}

/** One that waits for the promotion has none yet. */
const lacksReplicas = ({ state, ready, wanted }: ServiceStatus): boolean => state !== 'waiting' && ready < wanted

function hasSurplus (name: string, { services, replicas }: AppStatus): boolean {
  const running = replicas.filter(({ service, state }) => service === name && ['serving', 'leaving'].includes(state))
  return running.length > (services.find(({ service }) => service === name)?.wanted ?? 0)
}

/** Print the plan of an order that the cluster has, and then its rollout. @returns ok only if its release serves */
export async function followRollout (context: Context, plan: Plan, options: FollowOptions = {}): Promise<ExitCode> {
  const { output, progress } = context
  const beganMs = performance.now()
  progress.clear()
  if (output.form === 'table') output.write(`${planText(plan, output.style)}\n`)
  const end = options.detach === true ? ending('ordered') : await awaitEnding(context, plan, options.wait ?? Infinity)
  const seconds = Math.round((performance.now() - beganMs) / 100) / 10
  const lastLines = await lastLinesOf(context, end.replica)
  const checkLines = await lastLinesOf(context, end.replica, true)
  const rollout = { ...plan, ...end, seconds, lastLines, checkLines }
  progress.clear()
  output.show({ kind: 'Rollout', item: rollout, text: style => rolloutText(rollout, style) })
  return isGood(end) && (end.outcome !== 'canary' || options.mayBeCanary === true) ? EXIT.ok : EXIT.failure
}

/** A deployer of 0.1.2 answers without these paths. */
const isSlower = ({ shadows = [] }: Ending): boolean => shadows.some(({ slowerPaths = [] }) => slowerPaths.length > 0)

const isGood = (end: Ending): boolean => ['ordered', 'serving', 'canary'].includes(end.outcome) ||
  (end.outcome === 'shadowed' && end.verdict === 'same' && !isSlower(end))

async function awaitEnding (context: Context, plan: Plan, waitMs: number): Promise<Ending> {
  const left = `The cluster goes on with the rollout: hivemind app show ${plan.app}.`
  const beganMs = performance.now()
  const shown = new Map(plan.services.flatMap(({ service, action }) => action === 'keep' ? [] : [[service, '']]))
  for (let isSeen = false, isExplained = false; ;) {
    const status = await withRetries(context, left, async () => await statusOf(context, plan.app))
    const waitedMs = performance.now() - beganMs
    if (status === null && (isSeen || waitedMs > ARRIVAL_MS)) return ending('replaced')
    if (status !== null && status.version >= plan.version) {
      isSeen = true
      showProgress(context, status, shown)
      const end = endingOf(plan, status)
      if (end !== null) return end
      if (!isExplained) isExplained = explainFailure(context, plan, status)
    }
    if (waitedMs > waitMs) {
      const message = `release ${plan.release} of ${plan.app} does not serve after ${formatDuration(waitMs)}`
      throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', message, { hint: left }))
    }
    const pollMs = Math.min(POLL_MS.most, (status?.replicas.length ?? 0) * POLL_MS.aReplica)
    await pause(Math.max(POLL_MS.least, pollMs), context.io.stop)
    throwIfInterrupted(context.io.stop, left)
  }
}

/** Going back can take minutes, and the reason should not wait for that. @returns whether the release has failed */
function explainFailure ({ progress }: Context, { release }: Plan, { releases }: AppStatus): boolean {
  const failed = releases.find(one => one.release === release && one.state === 'failed')
  if (failed !== undefined) progress.print(`  release ${release} has failed: ${printable(failed.reason)}`)
  return failed !== undefined
}

const serviceText = ({ service, state, ready, wanted }: ServiceStatus): string =>
  `${service}: ${state}${state === 'finished' || wanted === 0 ? '' : `, ${ready} of ${wanted} ready`}`

/** @param shown - the last line about each service that changes */
function showProgress (
  { progress }: Context,
  { state, services, shadow }: AppStatus,
  shown: Map<string, string>
): void {
  if (state === 'shadow') return progress.step(`shadow: ${shadow?.note || 'it begins'}`)
  if (state === 'rolling-back' || state === 'failed') return progress.step('the release has failed; going back')
  for (const one of services) {
    const line = serviceText(one)
    if (one.state === 'unchanged' || (shown.get(one.service) ?? line) === line) continue
    shown.set(one.service, line)
    progress.print(`  ${printable(line)}`)
  }
  const notes = services.flatMap(({ service, note }) => note === '' ? [] : [`${service}: ${note}`])
  progress.step(notes.slice(0, 3).join('; ') || 'waiting for the rollout to end')
}

/**
 * They are not in the log, which viewers read. Without them, the failure still has its reason.
 *
 * @param health - set for those of its health check, which release 0.1.2 does not keep
 */
export async function lastLinesOf (context: Context, replica: string, health?: true): Promise<readonly string[]> {
  const lines: string[] = []
  if (replica === '') return lines
  try {
    const input = { name: replica, tail: LAST_LINES, ...health && { health } }
    const reply = await sendCommand(context, 'placement', LOGS, input, { on: undefined })
    for await (const { value } of reply.type === 'stream' ? reply.rows : [])
      if (value !== undefined) lines.push(outputLine(value))
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    if (!health) context.progress.hint(`(the output of ${replica} cannot be read: ${error.message})`)
  }
  return lines
}

const shadowText = (shadow: RouteShadow, style: Style): string =>
  `${paint(style, 'bold', printable(`shadow ${shadow.name}, of ${shadow.route}`))}\n${shadowReportText(shadow, style)}`

const quoted = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [title, ...lines.map(line => `  ${line}`)]

export function rolloutText (rollout: Rollout, style: Style): string {
  const {
    app,
    release,
    outcome,
    serving,
    reason,
    replica,
    seconds,
    lastLines,
    checkLines = [],
    changed,
    verdict,
    shadows = []
  } = rollout
  const sentences: Readonly<Record<Ending['outcome'], string>> = {
    'ordered': `is ordered; follow it with: hivemind app show ${app}`,
    'serving': `serves${changed ? `, after ${seconds} s` : ''}${reason && `, but ${reason}`}`,
    'canary': `is a canary; go on with "hivemind app promote ${app}", or back with "hivemind app rollback ${app}"`,
    'shadowed': verdict === 'same'
      ? `answers the same as release ${serving}${isSlower(rollout) ? ', but is clearly slower' : ''}; ` +
        'roll it out with "hivemind apply"'
      : `was stopped by its shadow (${verdict}), and release ${serving} serves: ${reason}`,
    'rolled-back': `was rolled back, and release ${serving} serves: ${reason}`,
    'failed': `has failed: ${reason}`,
    'replaced': `was replaced by a later order: hivemind app history ${app}`
  }
  const mark = isGood(rollout) ? paint(style, 'green', sign(style, 'done')) : paint(style, 'red', sign(style, 'failed'))
  return [
    ...shadows.filter(() => verdict !== 'failed').map(shadow => `${shadowText(shadow, style)}\n`),
    `${mark} release ${release} of ${app} ${printable(sentences[outcome])}`,
    ...quoted('Its health check has printed:', checkLines),
    ...quoted(`The last lines of ${printable(replica)}:`, lastLines)
  ].join('\n')
}
