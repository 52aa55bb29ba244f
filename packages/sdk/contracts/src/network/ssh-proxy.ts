/** Users and the host key of the role `ssh-proxy`, which `hivemind lab fleet` sets up. Pure. */

import * as z from 'zod'
import { type DefinitionOf, defineKind, textField } from '../kind.ts'

/** The private key with which all proxies identify themselves. */
export const HOST_KEY_SECRET = 'ssh-proxy-host-key'

export const USER = {
  ...defineKind('user', {
    keys: z.array(z.string().max(4_096)).max(32).default([]),
    groups: z.array(z.string().max(63)).max(64).default([]),
    enabled: z.boolean().default(true),
    expires: textField(40, 'A date or time; empty for never.'),
    quota: textField(40, 'Bytes in a day, week or month, such as 50GB/month; empty for no limit.'),
    reason: textField(256, 'Why the user is disabled.'),
    suspended: textField(256, 'Why the role accounts refuses the user; empty when it does not.'),
    suspendedUntil: textField(40, 'When that ends by itself; empty for never.')
  }),
  logsDescriptions: true
}
export type UserDefinition = DefinitionOf<typeof USER>

/** What people set on a user. */
export const userSettings = z.strictObject(USER.schema.omit({ suspended: true, suspendedUntil: true }).shape)

/** Users in one request `user-apply` to the role `accounts`. */
export const USER_BATCH_MAX = 2_000
export interface UserBatchAnswer {
  readonly refused: ReadonlyArray<{ readonly name: string; readonly problem: string }>
  /** Whether the other users were written. If the role refuses a user, none is; if only the log does, the rest are. */
  readonly isWritten: boolean
  /** Sentences about proxies that may still admit users who have lost access. */
  readonly notes?: readonly string[]
}
