/** Ends the hold of a restore (recovery/held-work.ts), unless that would repeat work which the caller has not named. */
import type { Written } from '@hivemind/api'
import { checkAccepted, type Loss } from '@hivemind/base'
import { type Control, type CronJob, HOLD_KIND, resourcesOfKind } from '@hivemind/control'
import { LAST_RUN_KIND } from '@hivemind/role/protocol'
import { type HeldConsumer, type HeldWork, heldWork, namesOfHeld } from '../../../recovery/held-work.ts'
import type { Call } from '../../call/call.ts'
import { catchUp, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

const NOTHING: HeldWork = { roles: [], consumers: [], jobs: [] }

/** @returns the names of what it has resumed. @throws {HivemindError} HIVE_LOSS_REFUSED */
export async function endHold(call: Call<'backup-resume'>): Promise<ReturnType<typeof namesOfHeld>> {
  const { reason, accept, dryRun } = call.body
  await catchUp(call)
  const control = call.node.control()
  const holds = resourcesOfKind(control, HOLD_KIND)
  const work = holds.length === 0 ? NOTHING : heldWork(control)
  checkAccepted(await repetitionsOf(control, work), accept)
  if (dryRun === true) return namesOfHeld(work)
  // The hold goes last, so that the same request finishes one that was interrupted.
  const drafts = [
    ...work.consumers
      .filter(({ hasStore }) => hasStore)
      .map(({ role, name }) =>
        draft(call, 'consumer-moved', { role, consumer: name, member: '', target: null }, { reason })
      ),
    ...holds.map(({ id, version }) => draft(call, 'resource-removed', { id, from: version }, { reason }))
  ]
  let written: Written | undefined
  for (const one of drafts) written = await proposeOne(call, one)
  if (written !== undefined) await waitForApplied(call, written.index)
  return namesOfHeld(work)
}

/** A store knows what the original cluster has done since the backup. Nothing else does. */
async function repetitionsOf(
  control: Pick<Control, 'resources' | 'idsByKind'>,
  { roles, consumers, jobs }: HeldWork
): Promise<Loss[]> {
  const { parseSchedule } = await import('@hivemind/role/cron')
  const makesUp = ({ catchUp, schedule, zone, tickedAt }: CronJob): boolean =>
    catchUp !== 'skip' && (parseSchedule(schedule, zone).nextRun(tickedAt) ?? Infinity) <= Date.now()
  const lastRuns = resourcesOfKind(control, LAST_RUN_KIND).filter(({ definition }) => 'lastRun' in definition)
  return [
    ...consumers.filter(({ hasStore }) => !hasStore).map(repeatedEvents),
    ...roles.flatMap(role =>
      lastRuns.filter(({ name }) => name.startsWith(`${role}.`)).map(({ name }) => repeatedSchedule(role, name))
    ),
    ...jobs.filter(makesUp).map(repeatedJob)
  ]
}

const repeatedEvents = ({ role, name, restoredIndex }: HeldConsumer): Loss => ({
  kind: 'repeats',
  name: `${role}/${name}`,
  group: role,
  text: `gives ${name} of ${role} the events that it had not read in the backup, but may have applied since`,
  remedy: `To skip those events instead, first run: hivemind role seek ${role} ${name} --to ${restoredIndex}.`
})

const repeatedSchedule = (role: string, name: string): Loss => ({
  kind: 'repeats',
  name,
  group: role,
  text: `runs the schedule ${name} at once if it has been due since the backup, although it may have run then`,
  remedy: `To skip that run instead, first run: hivemind resource remove ${LAST_RUN_KIND}/${name}.`
})

const repeatedJob = ({ id }: CronJob): Loss => ({
  kind: 'repeats',
  name: `cron/${id}`,
  group: 'cron',
  text: `makes up for runs of the job ${id} since the backup, although it may have run then`,
  remedy: `To skip those runs instead, first run hivemind cron pause ${id}, and resume the job afterwards.`
})
