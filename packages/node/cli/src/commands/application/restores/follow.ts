/** Shows a restore until its services work. The cluster drives it, so the end of this command changes nothing. */
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, errorOf, pause, throwIfInterrupted } from '@hivemind/command'
import { formatDuration, paint, printable, sign, type Style } from '@hivemind/command/output'
import { type AppStatus, type RestorePlan, restoreText, stallWatch } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import { statusOf } from '../deployer.ts'
import { lastLinesOf } from '../follow.ts'
import { planText } from '../plan-text.ts'
import { withRetries } from '../retry.ts'

const POLL_MS = 250
/** Time for a node that answers from its copy of the log to learn of the order. */
const ARRIVAL_MS = 10_000
/** For a service to get its image and to recover its data. */
const START_MS = 900_000

export interface RestoreEnding {
  /** `ordered`: nobody has waited for it. `stalled`: it is tried further. `failed`: a service does not work. */
  readonly outcome: 'ordered' | 'restored' | 'cancelled' | 'stalled' | 'failed'
  readonly reason: string
  /** The output of a replica that has failed. */
  readonly lastLines: readonly string[]
}

export const ending = (outcome: RestoreEnding['outcome'], reason = ''): RestoreEnding =>
  ({ outcome, reason, lastLines: [] })

export function restorePlanText (plan: RestorePlan, style: Style): string {
  const lines = plan.restore.volumes.map(({ name, from, files, bytes = 0 }) => `volume ${name}: ${{
    'backup': `${files} files with ${formatSize(bytes)}, from the backup of ${plan.restore.at}`,
    'kept disk': 'the data that the last restore has replaced',
    'nothing': 'it begins empty'
  }[from]}`)
  return [planText(plan, style), ...lines.map(printable)].join('\n')
}

/** What a restore that the cluster knows still waits for; null for nothing. Pure. */
function waitOf ({ restore: { stranded } }: RestorePlan, { restore, services, state }: AppStatus): string | null {
  if (restore !== undefined && restore.phase !== 'done') return restoreText(restore)
  const late = services.find(
    one => one.state !== 'finished' && one.ready < one.wanted && !stranded.includes(one.service)
  )
  if (late !== undefined) return `${late.service}: ${late.note || 'it starts'}`
  const isAdmitted = services.every(one => one.state !== 'starting' || stranded.includes(one.service))
  return isAdmitted && (state === 'settled' || state === 'incomplete') ? null : 'waiting for its services'
}

export async function awaitRestore (context: Context, plan: RestorePlan, waitMs: number): Promise<RestoreEnding> {
  const left = `The cluster goes on with the restore: hivemind app show ${plan.app}.`
  const beganMs = performance.now()
  const [isStalled, staysDown] = [stallWatch(), stallWatch(START_MS)]
  const isLate = stallWatch()
  let isAdvised = false
  for (let seenMs = beganMs; ; await pause(POLL_MS, context.io.stop)) {
    throwIfInterrupted(context.io.stop, left)
    const status = await withRetries(context, left, async () => await statusOf(context, plan.app))
    const nowMs = performance.now()
    if (status?.restore?.id !== plan.restore.id) {
      if (nowMs - seenMs > ARRIVAL_MS) return ending('cancelled', 'somebody has cancelled it, or ordered another one')
      continue
    }
    seenMs = nowMs
    const failed = status.releases.find(({ release, state }) => release === plan.release && state === 'failed')
    if (failed !== undefined)
      return { ...ending('failed', failed.reason), lastLines: await lastLinesOf(context, failed.replica) }
    const wait = waitOf(plan, status)
    if (wait === null) return ending('restored')
    if (isStalled(status.restore.obstacle, nowMs)) return ending('stalled', wait)
    if (status.restore.phase === 'done' && staysDown(wait, nowMs)) return ending('failed', wait)
    if (status.restore.phase === 'done' && isLate(wait, nowMs) && !isAdvised) {
      context.progress.hint(`(the data is in place, but a service is not ready; see why: hivemind app logs ${plan.app})`)
      isAdvised = true
    }
    if (nowMs - beganMs > waitMs) {
      const message = `${plan.app} is not back after ${formatDuration(waitMs)}: ${wait}`
      throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', message, { hint: left }))
    }
    context.progress.step(printable(wait))
  }
}

/** @param sentence - for people */
export function showEnding (context: Context, plan: RestorePlan, end: RestoreEnding, sentence: string): ExitCode {
  const isGood = end.reason === ''
  context.progress.clear()
  context.output.show({
    kind: 'ApplicationRestore', item: { ...plan, ...end },
    text: style => [
      `${paint(style, isGood ? 'green' : 'red', sign(style, isGood ? 'done' : 'failed'))} ${printable(sentence)}`,
      ...end.lastLines.map(line => `  ${line}`)
    ].join('\n')
  })
  return isGood ? EXIT.ok : EXIT.failure
}
