/**
 * Decides from the status of an application whether a rollout has ended, and how. Also writes a plan and that result as
 * text. Pure.
 */

import { shadowReportText } from '@hivemind/command/health'
import { type Paint, paint, printable, renderTable, type Style, sign } from '@hivemind/command/output'
import type { AppStatus, Plan, ReleaseStatus, RouteShadow, ServiceChange, ServiceStatus } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import { type DataChanges, dataChangeLines } from './data-changes.ts'

export interface RolloutResult extends DataChanges {
  /**
   * `ordered`: the command did not wait. `replaced`: a later order has superseded the release. `shadowed`: the release
   * ran only as a shadow, and was not rolled out. `stopped`: the application waits for `app start`.
   */
  readonly outcome: 'ordered' | 'serving' | 'canary' | 'shadowed' | 'rolled-back' | 'failed' | 'replaced' | 'stopped'
  /** The release that serves; 0 for none, or if it is not known. */
  readonly serving: number
  readonly reason: string
  /** The replica whose output explains a failure; empty for none. */
  readonly replica: string
  /** Only for a release that had a shadow: the verdict, and the report of each route. */
  readonly verdict?: ReleaseStatus['verdict']
  readonly shadows?: readonly RouteShadow[]
}

/** The result of a command that orders a release. */
export interface Rollout extends Plan, RolloutResult {
  readonly seconds: number
  readonly lastLines: readonly string[]
  /** What the health check of that replica has printed, if it has failed. */
  readonly checkLines?: readonly string[]
}

export const plainResult = (outcome: RolloutResult['outcome'], serving = 0): RolloutResult => ({
  outcome,
  serving,
  reason: '',
  replica: ''
})

/** Pure. @returns null while the rollout goes on */
export function resultOf(plan: Plan, status: AppStatus): RolloutResult | null {
  const end = outcomeOf(plan, status) ?? failedStart(plan, status)
  const { verdict = '' } = status.releases.find(one => one.release === plan.release) ?? {}
  if (end === null) return null
  if (status.shadow?.release === plan.release) return { ...end, verdict, shadows: status.shadow.reports }
  return end.outcome === 'shadowed' ? { ...end, verdict } : end // A later order has followed it.
}

function outcomeOf({ release, version, services }: Plan, status: AppStatus): RolloutResult | null {
  const { state, serving } = status
  if (status.version < version) return null
  const own = status.releases.find(one => one.release === release)
  if (own?.state === 'failed') {
    if (state === 'rolling-back' && status.wanted === release) return null
    return { outcome: serving === 0 ? 'failed' : 'rolled-back', serving, reason: own.reason, replica: own.replica }
  }
  if (own?.state === 'shadowed') return { outcome: 'shadowed', serving, reason: own.reason, replica: own.replica }
  // After a failure and during a shadow, the release that serves is not the wanted one, but an order can scale it.
  const isCurrent = status.wanted === release || (serving === release && status.version === version)
  if (state === 'removing' || !isCurrent) return plainResult('replaced', serving)
  if (state === 'canary') return status.services.some(lacksReplicas) ? null : plainResult('canary', serving)
  if (state === 'stopped') return status.services.every(isAtRest) ? plainResult('stopped', serving) : null
  const scaled = new Set(services.filter(({ action }) => action === 'scale').map(({ service }) => service))
  if (status.services.some(({ service, state }) => state === 'starting' && scaled.has(service))) return null
  const isShrinking = [...scaled].some(service => hasSurplus(service, status))
  const isSettled = state === 'settled' || (state === 'shadow' && !status.services.some(lacksReplicas))
  if (serving !== release || isShrinking || status.services.some(({ retest }) => retest === 'testing')) return null
  if (isSettled) return { ...plainResult('serving', serving), reason: failingDependents(status) }
  return state === 'incomplete' ? incompleteResult(services, status) : null
}

/** A start has no rollout that could fail, so the cluster would go on restarting a replica that crashes. */
function failedStart({ app, version, services }: Plan, status: AppStatus): RolloutResult | null {
  if (status.version < version || !['incomplete', 'stopped'].includes(status.state)) return null
  const started = new Set(services.filter(({ changes }) => changes.includes('start')).map(({ service }) => service))
  const ofFailedReleases = new Set(status.releases.map(({ replica }) => replica))
  const failed = status.replicas.find(
    ({ name, service, state }) => state === 'failed' && started.has(service) && !ofFailedReleases.has(name)
  )
  if (failed === undefined) return null
  const reason =
    `${failed.service} does not start: ${failed.note}. Nothing was undone: correct the cause, or run ` +
    `hivemind app stop ${app}`
  return { outcome: 'failed', serving: status.serving, reason, replica: failed.name }
}

const isAtRest = ({ state }: ServiceStatus): boolean => !['waiting', 'starting', 'stopping', 'unknown'].includes(state)

export const failingDependents = ({ services }: Pick<AppStatus, 'services'>): string =>
  services
    .flatMap(({ service, retest, note }) => (retest === 'failed' ? `${service} does not work: ${note}` : []))
    .join('; ')

/** An order has succeeded if only services that it did not change lack replicas, as when their node is off. */
function incompleteResult(changes: Plan['services'], { services, serving }: AppStatus): RolloutResult | null {
  const changed = changes.filter(({ action }) => action !== 'keep').map(({ service }) => service)
  const lacking = services.filter(lacksReplicas)
  if (changed.length === 0 || lacking.some(({ service }) => changed.includes(service))) return null
  const reason = lacking
    .map(({ service, ready, wanted, note }) => `${service} has ${ready} of ${wanted} replicas${note && `: ${note}`}`)
    .join('; ')
  return { ...plainResult('serving', serving), reason }
}

/** A service that waits for the promotion of a canary is not meant to have new replicas yet. */
const lacksReplicas = ({ state, ready, wanted }: ServiceStatus): boolean => state !== 'waiting' && ready < wanted

function hasSurplus(name: string, { services, replicas }: AppStatus): boolean {
  const running = replicas.filter(({ service, state }) => service === name && ['serving', 'leaving'].includes(state))
  return running.length > (services.find(({ service }) => service === name)?.wanted ?? 0)
}

/** Whether the shadow was clearly slower for some path. */
const isSlower = ({ shadows = [] }: RolloutResult): boolean =>
  shadows.some(({ slowerPaths = [] }) => slowerPaths.length > 0)

export const isSuccess = (end: RolloutResult): boolean =>
  ['ordered', 'serving', 'canary', 'stopped'].includes(end.outcome) ||
  (end.outcome === 'shadowed' && end.verdict === 'same' && !isSlower(end))

const PAINTS: Readonly<Record<ServiceChange['action'], Paint>> = {
  add: 'green',
  change: 'yellow',
  scale: 'yellow',
  run: 'yellow',
  keep: 'dim',
  remove: 'red'
}

/** The warnings are left out, because `announcePlan` prints them before the order is sent. */
export function planText(plan: Plan, style: Style): string {
  const { app, release, changed, services, exposed, needsAdmin, refusals, notes } = plan
  const columns = ['SERVICE', 'ACTION', 'REPLICAS', 'CHANGES'].map(title => ({ title }))
  const rows = services.map(({ service, action, replicas, changes }) => [
    service,
    { text: action, paint: PAINTS[action] },
    replicas,
    changes.join(', ')
  ])
  const lines = (word: string, colour: Paint, texts: readonly string[]): readonly string[] =>
    texts.map(text => `${paint(style, colour, `${word}:`)} ${printable(text)}`)
  const caveat = services.some(({ isImageUnknown }) => isImageUnknown) ? ', unless apply gets a new image' : ''
  return [
    paint(style, 'bold', `${app}, release ${release}${changed ? '' : `: nothing changes${caveat}`}`),
    renderTable({ columns, rows, empty: 'no services' }, style),
    ...lines(
      'exposed',
      'bold',
      exposed.map(
        ({ at, service, port, to, redirect }) =>
          `${at} ${sign(style, 'arrow')} ${redirect ?? `${service}:${port}`}, to ${to}`
      )
    ),
    ...lines('disk', 'bold', plan.diskMiB ? [`reserves at least ${formatSize(plan.diskMiB * 1_048_576)} more`] : []),
    ...notes.map(note => paint(style, 'dim', printable(note))),
    ...lines('needs an admin', 'yellow', needsAdmin),
    ...lines('refused', 'red', refusals)
  ].join('\n')
}

const shadowText = (shadow: RouteShadow, style: Style): string =>
  `${paint(style, 'bold', printable(`shadow ${shadow.name}, of ${shadow.route}`))}\n${shadowReportText(shadow, style)}`

const quoted = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [title, ...lines.map(line => `  ${line}`)]

export function rolloutText(rollout: Rollout, style: Style): string {
  const { app, release, outcome, serving, reason, replica, seconds, changed, verdict } = rollout
  const { lastLines, checkLines = [], shadows = [] } = rollout
  const sentences: Readonly<Record<RolloutResult['outcome'], string>> = {
    ordered: `was submitted; follow it with: hivemind app show ${app}`,
    serving: `serves${changed ? `, after ${seconds} s` : ''}${reason && `, but ${reason}`}`,
    stopped: `is waiting for: hivemind app start ${app}`,
    canary: `is a canary; continue with "hivemind app promote ${app}", or abort with "hivemind app rollback ${app}"`,
    shadowed:
      verdict === 'same'
        ? `responds the same as release ${serving}${isSlower(rollout) ? ', but is clearly slower' : ''}; ` +
          'roll it out with "hivemind apply"'
        : `was stopped by its shadow (${verdict}), and release ${serving} serves: ${reason}`,
    'rolled-back': `was rolled back, and release ${serving} serves: ${reason}`,
    failed: `has failed: ${reason}`,
    replaced: `was superseded by a later request: hivemind app history ${app}`
  }
  const mark = isSuccess(rollout)
    ? paint(style, 'green', sign(style, 'done'))
    : paint(style, 'red', sign(style, 'failed'))
  return [
    ...shadows.filter(() => verdict !== 'failed').map(shadow => `${shadowText(shadow, style)}\n`),
    `${mark} release ${release} of ${app} ${printable(sentences[outcome])}`,
    ...quoted('Health check output:', checkLines),
    ...quoted(`The last lines of ${printable(replica)}:`, lastLines),
    ...dataChangeLines(app, rollout).map(printable)
  ].join('\n')
}
