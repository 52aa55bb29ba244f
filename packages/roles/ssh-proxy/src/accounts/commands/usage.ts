/** `hivemind user usage`: what users have moved. */

import { type Ask, type CommandInput, defineAsk } from '@hivemind/role'
import { formatDecimalSize } from '@hivemind/system'
import * as z from 'zod'
import { bytesIn, parseQuota, periodAt } from '../../shared/quota.ts'
import { type User, unknownUser } from '../../shared/user.ts'
import { reportersText } from '../suspension.ts'
import type { AccountsView } from '../view.ts'

/** What a user has moved, and how much is left. */
function usageRow (user: User, { present }: AccountsView, now: number) {
  const days = present.usageOf(user)
  const quota = user.quota === '' ? null : parseQuota(user.quota)
  const period = quota?.period ?? 'month'
  const bytes = bytesIn(period, days, now)
  return {
    name: user.name, used: formatDecimalSize(bytes), bytes, quota: user.quota, quotaBytes: quota?.bytes ?? null,
    left: quota === null ? '' : formatDecimalSize(Math.max(0, quota.bytes - bytes)), period,
    until: new Date(periodAt(period, now).end).toISOString().slice(0, 10),
    'reported-by': reportersText(present.reportersOf(user, period, now)),
    days: Object.fromEntries(Object.entries(days).sort())
  }
}

export const usageAsk: Ask<unknown, AccountsView> = defineAsk(z.strictObject({
  name: z.string().max(63).optional().describe('Name of the user; by default all who have a quota or moved anything.')
}), ({ name }, { view }) => {
  const users = view.users.toSorted((one, other) => one.name < other.name ? -1 : 1)
  const now = Date.now()
  if (name === undefined) return users.map(user => ({ ...usageRow(user, view, now), days: undefined }))
    .filter(({ quota, bytes }) => quota !== '' || bytes > 0)
  const user = users.find(user => user.name === name)
  if (user === undefined) throw unknownUser(name)
  return usageRow(user, view, now)
}, { reads: true })

export const usageCommand: CommandInput = {
  about: 'Show what users have moved, and their quotas.', arguments: ['name'],
  columns: ['name', 'used', 'quota', 'left', 'until', 'reported-by'],
  examples: ['hivemind user usage', 'hivemind user usage ada -o json']
}
