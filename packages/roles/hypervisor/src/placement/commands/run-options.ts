/** The options of `hivemind vm define` that `docker run` has too, and the fields that they make. Pure. */
import * as z from 'zod'
import { healthCheck, RESTART_POLICIES, type RunFields, runFields } from '../../shared/run-options.ts'
import { parseMiB } from './definition-options.ts'

/** The field that `--unset` removes for each of its words. */
const FIELDS = {
  entrypoint: 'entrypoint', user: 'runAs', workdir: 'workdir', 'stop-signal': 'stopSignal',
  'stop-timeout': 'stopSeconds', restart: 'restartPolicy', health: 'healthCheck', 'shm-size': 'shmMiB'
} as const satisfies Record<string, keyof RunFields>

const { intervalSeconds, timeoutSeconds, retries, startSeconds } = healthCheck.shape

export const runOptions = {
  entrypoint: runFields.entrypoint.describe('Program of a container, or JSON with its arguments, instead of the ' +
    'entry point and the command of its image.'),
  user: runFields.runAs.describe('USER or USER:GROUP of a container, instead of that of its image.'),
  workdir: runFields.workdir.describe('Working directory of a container, instead of that of its image.'),
  stopSignal: runFields.stopSignal.describe('Signal that shuts a container down, instead of that of its image.'),
  stopTimeoutSeconds: runFields.stopSeconds,
  restart: z.enum(RESTART_POLICIES).optional()
    .describe('When a container whose program has ended is started again; on-failure for a new guest.'),
  healthCommand: z.string().trim().min(1).max(4_096).optional().describe('Health check of a container: a line for ' +
    '/bin/sh, JSON with a program and its arguments, or none. By default that of its image.'),
  healthIntervalSeconds: intervalSeconds.describe('Time between health checks; by default as in the image, or 30s.'),
  healthTimeoutSeconds: timeoutSeconds.describe('Time limit of a health check; by default as in the image, or 30s.'),
  healthRetries: retries.describe('Failed checks in a row that make it unhealthy; by default as in the image, or 3.'),
  healthStartPeriodSeconds: startSeconds.describe('Time after a start in which failed checks do not count.'),
  shmSize: z.string().max(32).optional().describe('Size of /dev/shm of a container, such as 1G; 64M for a new guest.'),
  unset: z.array(z.enum(Object.keys(FIELDS) as [keyof typeof FIELDS])).max(8).optional()
    .describe(`Go back to the default of these: ${Object.keys(FIELDS).join(', ')}.`)
}
export type RunOptions = z.output<z.ZodObject<typeof runOptions>>

/** They choose what runs, or with which rights. */
export const ADMIN_FIELDS: ReadonlyArray<keyof RunFields> = ['entrypoint', 'runAs', 'workdir', 'healthCheck']

export const needsAdmin = (options: RunOptions): boolean =>
  Object.keys(options).some(name => /^(entrypoint|user|workdir|health.*)$/.test(name)) ||
  (options.unset ?? []).some(word => ADMIN_FIELDS.includes(FIELDS[word]))

const withValues = (fields: object): object =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))

/** @returns the definition with these options */
export function withRunOptions (
  definition: Readonly<Record<string, unknown>>, options: RunOptions
): Readonly<Record<string, unknown>> {
  const { entrypoint, user, workdir, stopSignal, stopTimeoutSeconds, restart, healthCommand, shmSize } = options
  const unset: readonly string[] = (options.unset ?? []).map(word => FIELDS[word])
  const kept = Object.fromEntries(Object.entries(definition).filter(([name]) => !unset.includes(name)))
  const check = withValues({
    command: healthCommand === undefined ? undefined : readHealthCommand(healthCommand), retries: options.healthRetries,
    intervalSeconds: options.healthIntervalSeconds, timeoutSeconds: options.healthTimeoutSeconds,
    startSeconds: options.healthStartPeriodSeconds
  })
  return {
    ...kept,
    ...withValues({
      entrypoint, runAs: user, workdir, stopSignal, stopSeconds: stopTimeoutSeconds, restartPolicy: restart,
      shmMiB: shmSize === undefined ? undefined : parseMiB(shmSize),
      healthCheck: Object.keys(check).length === 0 ? undefined : { ...kept['healthCheck'] as object, ...check }
    })
  }
}

/** A line for the shell may begin with a bracket, too: `[ -e /ready ]`. */
function readHealthCommand (text: string): unknown {
  if (text.toLowerCase() === 'none') return []
  if (!/^\[("|\s+"[^"]*",)/.test(text)) return ['/bin/sh', '-c', text]
  try { return JSON.parse(text) } catch {
    throw new Error('--health-command: expected JSON such as ["curl", "-f", "http://localhost/"]. Nothing was changed')
  }
}
