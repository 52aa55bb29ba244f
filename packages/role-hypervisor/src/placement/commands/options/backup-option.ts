/** The option `--backup` of `hivemind volume define` and `vm define`. Pure. */
import { backupSchedule } from '@hivemind/contracts'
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
