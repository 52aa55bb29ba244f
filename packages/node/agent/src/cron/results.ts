/** The text about a failed task, or a failed or skipped run of a cron job. Pure. */
import { type Control, type CronTick, NOT_RUN_NOTE, rowKey, type Target, type Task } from '@hivemind/control'

const PROBLEM_MAX = 200

export const firstFailedTarget = ({ ledger }: Pick<Control, 'ledger'>, task: Task): Target | undefined =>
  task.targets.find(target => ledger.get(rowKey(task.id, target))?.state === 'failed')

/**
 * Why a task has failed, in one line that names the first such node; empty if it has not failed.
 *
 * @param error - what that node has kept, if the log has only a summary
 */
export function failureOf(control: Pick<Control, 'ledger' | 'members'>, task: Task, error?: string): string {
  if (task.state !== 'failed') return ''
  const { ledger, members } = control
  const target = firstFailedTarget(control, task)
  const row = target === undefined ? undefined : ledger.get(rowKey(task.id, target))
  if (row === undefined) return `its nodes no longer hold role ${task.role}`
  const node = row.member === '' ? undefined : members.get(row.member)?.name
  return `${(error ?? row.problem).slice(0, PROBLEM_MAX).replace(/\p{C}+/gu, ' ')} (on ${node ?? 'a removed node'})`
}

/** Why a tick has no task. If none was missed, the scheduler has skipped it for a run that is still open. */
export const noteOf = ({ note, missed }: CronTick): string =>
  note === NOT_RUN_NOTE && missed === 0 ? 'an earlier run is not over yet' : note
