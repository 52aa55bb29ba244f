/**
 * `hivemind app restore` orders a restore, and follows it until its services work. The cluster drives the restore, so
 * it goes on if the command is interrupted.
 */

import { isDeepStrictEqual } from 'node:util'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, errorOf, pause, throwIfInterrupted } from '@hivemind/command'
import {
  checkOption,
  formatDuration,
  paint,
  printable,
  reasonOf,
  reasonOption,
  type Style,
  sign,
  yesOption
} from '@hivemind/command/output'
import { type AskOptions, withRetries } from '@hivemind/command/roles'
import {
  type AppStatus,
  DEPLOYER,
  hasDamagedBackup,
  isIncompleteSalvage,
  type RestorePlan,
  restoreText,
  type Salvaged,
  salvageLines,
  stallWatch
} from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import { warningOf } from '../../warning-types.ts'
import { acceptedPlan, announcePlan, tryOrder } from '../cluster/announcements.ts'
import { chosenBackup } from '../cluster/release-backup.ts'
import { askDeployer, fetchStatus, lastLinesOf, throwIfRefused } from '../cluster/requests.ts'
import { failingDependents, planText } from '../rollout/result.ts'
import { fileOptions, restoreFiles } from './restore-files.ts'

export const ASK = 'app-restore'

const followCommand = ({ app, restore }: Pick<RestorePlan, 'app' | 'restore'>): string =>
  restore.isUnmounted ? 'hivemind volume list' : `hivemind app show ${app}`

/** The deployer's words for failures that say nothing about the data. */
export const LACKS_RESOURCES = /it has no node|needed more memory|lack of memory|of memory are free/

function sentenceOf({ outcome, reason }: RestoreResult, { app, restore }: RestorePlan, isCopy: boolean): string {
  const down = restore.stranded.length === 0 ? '' : `, except for ${restore.stranded.join(', ')}`
  const back = isCopy || restore.isFinal ? '' : `; to go back: hivemind app restore ${app} --undo`
  const spared = restore.discards?.length ? '. The disks of earlier refreshes stay too: hivemind volume disks' : ''
  const lack = `the data of ${app} is in place, but a service lacks memory or a node: ${reason}${spared}`
  const restored = restore.isUnmounted
    ? `the volumes of ${app} are restored, but no serving release uses them. With a file that ` +
      'mounts them, run: hivemind apply'
    : `${app} is restored${down}${back}`
  return {
    ordered: `the restore was requested; follow it with: ${followCommand({ app, restore })}`,
    restored: isCopy ? `${app} runs` : restored,
    cancelled:
      reason === '' ? `the restore of ${app} is cancelled` : `the restore of ${app} has not finished: ${reason}`,
    stalled: `${reason}. The cluster keeps retrying the restore; to cancel it: hivemind app restore ${app} --cancel`,
    unverified: lack,
    partial: reason,
    failed: LACKS_RESOURCES.test(reason) ? lack : `${app} does not work with that data: ${reason}${back}${spared}`
  }[outcome]
}

export const appRestore = defineCommand({
  name: 'app restore',
  role: DEPLOYER,
  permission: shippedPermission(DEPLOYER, ASK),
  about: 'Restore the volumes of an application from a backup, even if their node is lost.',
  details:
    'Services keep running until the data is restored; then those that use the volumes restart. The replaced data is ' +
    'kept until you discard it or, with --replace, until the next refresh succeeds. The release stays the same, and ' +
    'jobs do not run again. It also restores a failed or removed application, and with --volume a volume that is no ' +
    'longer in its file.',
  examples: [
    'hivemind app restore shop --at "2 hours ago"',
    'hivemind app restore shop --as shop-copy',
    'hivemind app restore shop --as staging --replace',
    'hivemind app restore shop --before-release 18',
    'hivemind app restore shop --undo',
    'hivemind app restore shop --volume uploads --path invoices/7.pdf --to .'
  ],
  operands: [{ name: 'NAME', about: 'Name of the application.' }],
  options: {
    at: {
      kind: 'text',
      value: 'TIME',
      about: 'Use the newest backup up to this time, such as "2 hours ago" or 2027-03-01T14:00 (UTC).'
    },
    'before-release': {
      kind: 'count',
      value: 'N',
      minimum: 1,
      about: 'Use the snapshot from just before the migration of this release.'
    },
    volume: {
      kind: 'text',
      value: 'VOLUME',
      repeats: ',',
      about: 'Restore only these volumes; by default all volumes in the backup.'
    },
    empty: { kind: 'text', value: 'VOLUME', repeats: ',', about: 'Volumes to recreate empty.' },
    as: {
      kind: 'text',
      value: 'NAME',
      about: 'Restore into an isolated copy with this name, leaving the application unchanged.'
    },
    replace: { kind: 'flag', about: 'With --as, refresh the volumes of an existing copy, which keeps its release.' },
    ...fileOptions,
    salvage: {
      kind: 'flag',
      about: 'Restore the readable files of a damaged backup, and list the others. Exits with 10 if any is missing.'
    },
    undo: { kind: 'flag', about: 'Go back to the data that the last restore replaced.' },
    cancel: { kind: 'flag', about: 'Cancel a restore that has not taken effect yet.' },
    detach: { kind: 'flag', about: 'Return once the request is accepted, without waiting for the restore.' },
    wait: { kind: 'duration', value: 'TIME', default: '6h', about: 'Maximum time to wait for the restore.' },
    yes: yesOption,
    'dry-run': checkOption,
    reason: reasonOption
  },
  async run({ operands: [name = ''], options }, context) {
    const at = await chosenBackup(context, name, options)
    const { as, replace, undo, cancel, detach, wait, yes } = options
    const isNewCopy = as !== undefined && !replace
    const request = {
      name,
      as,
      undo,
      cancel,
      volumes: options.volume?.split(','),
      empty: options.empty?.split(','),
      ...(options.salvage && { salvage: true }),
      ...(replace && { replace })
    }
    const { output } = context
    if ((options.path ?? options.to) !== undefined) return await restoreFiles(context, name, options, at)
    const send = async (terms: AskOptions): Promise<RestorePlan> =>
      await askDeployer<RestorePlan>(context, ASK, { ...request, at }, terms)
    const trial = await withRetries(context, 'No restore was ordered.', async () => await tryOrder(context, send))
    const { plan: planned, losses } = trial
    if (options['dry-run']) {
      await acceptedPlan(context, trial)
      output.show({ kind: 'ApplicationRestorePlan', item: planned, text: style => restorePlanText(planned, style) })
      await announcePlan(context, planned, { yes: true })
      return planned.refusals.length === 0 ? EXIT.ok : EXIT.conflict
    }
    throwIfRefused(planned)
    context.progress.clear()
    if (output.form === 'table' && !cancel) output.write(`${restorePlanText(planned, output.style)}\n`)
    const volumes = planned.restore.volumes.map(one => printable(one.name))
    const effect =
      `replace the data of ${planned.app} (${volumes.length === 1 ? 'volume' : 'volumes'} ` +
      `${volumes.join(', ')})${replace ? ` with that of ${name}` : ''}`
    await announcePlan(context, planned, {
      yes,
      losses,
      action: isNewCopy || cancel ? undefined : effect,
      refusesScripts: true
    })
    // The order names the backup that was shown, since a newer one may have been recorded while the user was reading.
    const order = { ...request, record: planned.restore.record, discards: planned.restore.discards }
    const plan = await askDeployer<RestorePlan>(context, ASK, order, reasonOf(options.reason))
    const end = cancel
      ? restoreResult('cancelled')
      : detach
        ? restoreResult('ordered')
        : await awaitRestore(context, plan, { waitMs: wait, isRefresh: replace })
    if (end.outcome === 'restored') await awaitDiscards(context, plan)
    return showResult(context, plan, end, sentenceOf(end, plan, isNewCopy))
  }
})

const POLL_MS = 250
/** Time for a node that answers from its copy of the log to learn of the order. */
const ARRIVAL_MS = 10_000
/** How long a service may take to get its image and to recover its data. */
const START_MS = 900_000
/** How long the refresh of a copy waits for a replica that crashes, is unhealthy or gets no node. */
const FAILING_MS = 60_000
const DISCARD_MS = 60_000

interface Patience {
  readonly waitMs: number
  readonly isRefresh?: boolean
}

export interface RestoreResult {
  /**
   * `ordered`: the command did not wait. `stalled`: the cluster keeps trying. `failed`: a service does not work.
   * `unverified`: the copy that should test a backup could not run, which says nothing about the backup.
   * `partial`: that copy works, but the backup leaves out data.
   */
  readonly outcome: 'ordered' | 'restored' | 'cancelled' | 'stalled' | 'failed' | 'unverified' | 'partial'
  readonly reason: string
  /** The output of a replica that has failed. */
  readonly lastLines: readonly string[]
  /** After `--salvage`: what the volumes lack. */
  readonly salvaged?: readonly Salvaged[]
}

const restoreResult = (outcome: RestoreResult['outcome'], reason = ''): RestoreResult => ({
  outcome,
  reason,
  lastLines: []
})

export function restorePlanText(plan: RestorePlan, style: Style): string {
  const lines = plan.restore.volumes.map(
    ({ name, from, files, bytes = 0, at }) =>
      `volume ${name}: ${
        {
          backup: `${files} files with ${formatSize(bytes)}, from the backup of ${at ?? plan.restore.at}`,
          'kept disk': 'the data that the last restore replaced',
          nothing: 'it begins empty'
        }[from]
      }`
  )
  return [planText(plan, style), ...lines.map(printable)].join('\n')
}

type Progress = Pick<AppStatus, 'restore' | 'releases' | 'services' | 'replicas' | 'state'>

/** No service waits for unmounted volumes, and their application need not exist. */
async function fetchProgress(context: Context, { app: name, restore }: RestorePlan): Promise<Progress | null> {
  if (!restore.isUnmounted) return await fetchStatus(context, name)
  const status = await askDeployer<Pick<Progress, 'restore'>>(context, 'app-restore-status', { name }, { reads: true })
  return { ...status, releases: [], services: [], replicas: [], state: 'settled' }
}

/** Describe what the restore is still waiting for. @returns null when it is complete */
function waitingFor({ restore: { stranded } }: RestorePlan, { restore, services, state }: Progress): string | null {
  if (restore !== undefined && restore.phase !== 'done') return restoreText(restore)
  const late =
    services.find(one => one.state !== 'finished' && one.ready < one.wanted && !stranded.includes(one.service)) ??
    services.find(({ retest }) => retest === 'testing')
  if (late !== undefined) return `${late.service}: ${late.note || 'it starts'}`
  const isAdmitted = services.every(one => one.state !== 'starting' || stranded.includes(one.service))
  return isAdmitted && ['settled', 'incomplete', 'stopped'].includes(state) ? null : 'waiting for its services'
}

/** A replica that has made an earlier release fail stays for its output, and does not count. */
const failingReplica = ({ replicas, releases, services }: Progress) =>
  replicas.find(
    ({ name, service, state }) =>
      state === 'failed' &&
      releases.every(({ replica }) => replica !== name) &&
      services.some(one => one.service === service && one.ready < one.wanted)
  )

/** What a salvage has left out is shown as soon as it is known, because a service may never start without it. */
export async function awaitRestore(context: Context, plan: RestorePlan, patience: Patience): Promise<RestoreResult> {
  const { output, progress } = context
  let salvaged: readonly Salvaged[] = []
  const end = await followRestore(context, plan, patience, found => {
    if (isDeepStrictEqual(found, salvaged)) return
    salvaged = found
    progress.clear()
    if (output.form === 'table') output.write(`${found.flatMap(salvageLines).map(printable).join('\n')}\n`)
  })
  return salvaged.length === 0 ? end : { ...end, salvaged }
}

async function followRestore(
  context: Context,
  plan: RestorePlan,
  { waitMs, isRefresh }: Patience,
  onSalvaged: (volumes: readonly Salvaged[]) => void
): Promise<RestoreResult> {
  const hint = `The cluster continues the restore: ${followCommand(plan)}.`
  const beganMs = performance.now()
  const isStalled = stallWatch()
  const staysDown = stallWatch(START_MS)
  const isLate = stallWatch()
  let isAdvised = false
  const failingSinceMs = new Map<string, number>()
  for (let seenMs = beganMs; ; await pause(POLL_MS, context.io.stop)) {
    throwIfInterrupted(context.io.stop, hint)
    const status = await withRetries(context, hint, async () => await fetchProgress(context, plan))
    const nowMs = performance.now()
    if (status?.restore?.id !== plan.restore.id) {
      if (nowMs - seenMs > ARRIVAL_MS)
        return restoreResult('cancelled', 'it was cancelled or superseded by another restore')
      continue
    }
    seenMs = nowMs
    if (status.restore.salvaged !== undefined) onSalvaged(status.restore.salvaged)
    const failed = status.releases.find(({ release, state }) => release === plan.release && state === 'failed')
    if (failed !== undefined)
      return { ...restoreResult('failed', failed.reason), lastLines: await lastLinesOf(context, failed.replica) }
    const wait = waitingFor(plan, status)
    if (wait === null) {
      const failing = failingDependents(status)
      if (failing !== '') context.progress.warn(warningOf('service-stops', printable(failing)))
      return restoreResult('restored')
    }
    if (hasDamagedBackup(status.restore) || isStalled(status.restore.obstacle, nowMs))
      return restoreResult('stalled', wait)
    const broken = isRefresh && status.restore.phase === 'done' ? failingReplica(status) : undefined
    if (broken !== undefined && !failingSinceMs.has(broken.service)) failingSinceMs.set(broken.service, nowMs)
    if (broken !== undefined && nowMs - (failingSinceMs.get(broken.service) ?? nowMs) > FAILING_MS)
      return restoreResult('failed', `${broken.service}: ${broken.note}`)
    if (status.restore.phase === 'done' && staysDown(wait, nowMs)) return restoreResult('failed', wait)
    if (status.restore.phase === 'done' && isLate(wait, nowMs) && !isAdvised) {
      context.progress.hint(
        `(the data is in place, but a service is not ready; see why: hivemind app logs ${plan.app})`
      )
      isAdvised = true
    }
    if (nowMs - beganMs > waitMs) {
      const message = `${plan.app} is not back after ${formatDuration(waitMs)}: ${wait}`
      throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', message, { hint }))
    }
    context.progress.step(printable(wait))
  }
}

/** The next command may need the space of the disks that a refresh deletes. */
async function awaitDiscards(context: Context, plan: RestorePlan): Promise<void> {
  if (!plan.restore.discards?.length) return
  const hint = 'The data is restored, and the cluster deletes the earlier disks.'
  for (const endMs = performance.now() + DISCARD_MS; ; await pause(POLL_MS, context.io.stop)) {
    throwIfInterrupted(context.io.stop, hint)
    const status = await withRetries(context, hint, async () => await fetchProgress(context, plan))
    if (status?.restore?.id !== plan.restore.id || status.restore.discarding === undefined) return
    if (performance.now() > endMs || failingDependents(status) !== '')
      return context.progress.warn(
        warningOf('disks-kept', 'the earlier disks are not deleted yet: hivemind volume disks')
      )
    context.progress.step('deleting the disks of earlier refreshes')
  }
}

/** @param sentence - the result as the text output words it */
export function showResult(context: Context, plan: RestorePlan, end: RestoreResult, sentence: string): ExitCode {
  const isSuccess = end.reason === ''
  context.progress.clear()
  context.output.show({
    kind: 'ApplicationRestore',
    item: { ...plan, ...end },
    text: style =>
      [
        `${paint(style, isSuccess ? 'green' : 'red', sign(style, isSuccess ? 'done' : 'failed'))} ${printable(sentence)}`,
        ...end.lastLines.map(line => `  ${line}`)
      ].join('\n')
  })
  if (!isSuccess) return end.outcome === 'partial' ? EXIT.partial : EXIT.failure
  return end.salvaged?.some(isIncompleteSalvage) ? EXIT.partial : EXIT.ok
}
