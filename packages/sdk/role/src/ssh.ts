/**
 * `@hivemind/role/ssh`: the users of the shipped ssh proxies, and the events about them. Every field is part of the
 * public interface. See docs/how-to/ssh-proxy.md. Pure.
 */
import * as z from 'zod'
import { defineEvent } from './kinds/event-type.ts'
import { defineKind } from './kinds/kind.ts'
import { shippedBy } from './kinds/shipped.ts'

const optionalText = (length: number, about: string): z.ZodDefault<z.ZodString> =>
  z.string().max(length).describe(about).default('')

/** A user of the proxies. The resource's name is the user's name. Only the `accounts` role suspends users. */
export const USER = shippedBy(
  'accounts',
  defineKind('user', {
    keys: z.array(z.string().max(4_096)).max(32).default([]),
    groups: z.array(z.string().max(63)).max(64).default([]),
    enabled: z.boolean().default(true),
    expires: optionalText(40, 'A date or time; empty for never.'),
    quota: optionalText(40, 'Bytes in a day, week or month, such as 50GB/month; empty for no limit.'),
    reason: optionalText(256, 'Why the user is disabled.'),
    suspended: optionalText(256, 'Why the role accounts refuses the user; empty when it does not.'),
    suspendedUntil: optionalText(40, 'When that ends by itself; empty for never.')
  })
)

const total = z.object({
  user: z.string().describe('The name of the user, who may have been removed since.'),
  month: z.string().describe('A calendar month in UTC, such as 2030-01.'),
  bytes: z.int().min(0).describe('All traffic of the user in that month so far.'),
  complete: z.boolean().default(false).describe('Whether the month has ended, and no more counts are awaited.'),
  lostProxies: z
    .array(z.string())
    .default([])
    .describe('With `complete`: proxies that were removed before their last counts arrived, so the total may be low.')
})

/**
 * Totals of `hivemind user usage --month`, which the `accounts` role appends if it has the setting `usageEvents`. A
 * total can arrive more than once, and replaces the earlier ones of its user and month, so never add totals up.
 */
export const SSH_USAGE = shippedBy(
  'accounts',
  defineEvent('hivemind.ssh-usage', { totals: z.array(total) }, { needs: 'role' })
)

const suspension = {
  user: z.string().describe('The name of the user.'),
  suspended: z.boolean().describe('False if she has access again. The other fields then describe what has ended.'),
  cause: z.enum(['quota', 'expiry']),
  reason: z.string().describe('The text that `hivemind user show` prints.'),
  until: z.string().describe('When the suspension ends by itself; empty for never.')
}

/** The `accounts` role has suspended or readmitted a user. With `usageEvents`, it appends each change exactly once. */
export const SSH_SUSPENSION = shippedBy(
  'accounts',
  defineEvent('hivemind.ssh-suspension', suspension, { needs: 'role' })
)
