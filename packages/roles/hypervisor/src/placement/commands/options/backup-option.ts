/** The option `--backup` of `hivemind volume define` and `vm define`, and `--standby` of the former. Pure. */
import { backupSchedule, parseStandby, STANDBY_EXPECTED } from '@hivemind/contracts'
import * as z from 'zod'

const NONE = 'none'

export const backupOption = z.string().max(32)
  .refine(text => text === NONE || backupSchedule.safeParse(text).success,
    'expected hourly, daily, weekly, an interval from 1m to 31d, or none')
  .optional().describe('How often it is backed up: hourly, daily, weekly, an interval such as 15m, or none.')

export function withBackup<Definition extends Readonly<Record<string, unknown>>> (
  definition: Definition, backup: string | undefined
): Omit<Definition, 'backup'> {
  const { backup: _before, ...others } = definition
  return backup === undefined ? definition : backup === NONE ? others : { ...others, backup }
}

export const standbyOption = z.string().max(32)
  .refine(text => text === NONE || parseStandby(text) !== undefined, `${STANDBY_EXPECTED}, or none`)
  .optional().describe('How often a copy on another node gets its changes: an interval such as 1m, or none.')

export function withStandby (
  definition: Readonly<Record<string, unknown>>, standby: string | undefined
): Readonly<Record<string, unknown>> {
  if (standby === undefined) return definition
  const { standbySeconds: _before, ...others } = definition
  return standby === NONE ? others : { ...others, standbySeconds: parseStandby(standby) }
}
