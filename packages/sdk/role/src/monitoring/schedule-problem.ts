/** The `schedule-failed` problem, which the SDK raises in the name of a role. The agent also declares it. */
import { type CommandWords, defineProblem, hivemind, step } from '@hivemind/base'

/** The failures of one schedule. Times are scheduled ones, in ISO 8601. */
export interface FailedRun {
  /** The first times that failed. */
  readonly times: readonly string[]
  readonly last: string
  readonly count: number
}

export interface FailureRecord {
  readonly schedules: Readonly<Record<string, FailedRun>>
  /** The node on which the commands must be typed, if the record is a file. */
  readonly node?: string
  readonly show: CommandWords
  readonly remove: CommandWords
}

const LISTED_MAX = 3

const shortTime = (time = ''): string => time.replace('.000Z', 'Z')

/** The error itself is left out, because it may contain a password. */
function failureText([schedule, { times, last, count }]: readonly [string, FailedRun]): string {
  if (count > LISTED_MAX)
    return `schedules.${schedule} failed ${count} times from ${shortTime(times[0])} to ${shortTime(last)}`
  return `schedules.${schedule} failed for ${times.map(shortTime).join(', ')}`
}

export const SCHEDULE_FAILED = defineProblem({
  about: ['role'],
  reporter: 'own-node',
  severity: 'warning',
  afterMs: 0,
  meaning:
    'A run of a [schedule that catches up](role-sdk.md#work-at-times) has failed. It is not retried, and later runs ' +
    'do not clear the problem.',
  advice:
    'Read `role logs`, do the missed work manually, and remove the record with the command that the problem shows.',
  cause: ({ role, schedules }: FailureRecord & { readonly role: string }) =>
    `role ${role} has left scheduled work undone: ` +
    (Object.entries(schedules).map(failureText).join('; ') || 'its record of failed runs cannot be read'),
  remedy({ role, node, show, remove }) {
    const place = node === undefined ? '' : ` as root on node ${node}`
    return [
      step(`List the failed runs${place}: `, show),
      step('Read the error: ', hivemind`role logs ${role}`),
      step(`These runs are not retried. Do their work manually, and then remove the record${place}: `, remove),
      step('For automatic retries, make the work an action, and schedule it with "cron add --tries".')
    ]
  }
})
