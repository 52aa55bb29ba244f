/** Users and the host key of the role `ssh-proxy`, which `hivemind lab fleet` sets up. Pure. */

import { USER as PUBLIC_USER } from '@hivemind/role/ssh'
import * as z from 'zod'
import { type DefinitionOf, defineKind } from '../kind.ts'

export { SSH_SUSPENSION, SSH_USAGE } from '@hivemind/role/ssh'

/** The private key with which all proxies identify themselves. */
export const HOST_KEY_SECRET = 'ssh-proxy-host-key'

export const USER = { ...defineKind(PUBLIC_USER.name, PUBLIC_USER.schema.shape), logsDescriptions: true }
export type UserDefinition = DefinitionOf<typeof USER>

/** What people set on a user. */
export const userSettings = z.strictObject(USER.schema.omit({ suspended: true, suspendedUntil: true }).shape)

/** A user in a configuration file. An omitted `enabled`, `reason` or `expires` is left open for `withKeptSettings`. */
export const filedUser = userSettings.extend({
  enabled: userSettings.shape.enabled.unwrap().optional(),
  reason: userSettings.shape.reason.unwrap().optional(),
  expires: userSettings.shape.expires.unwrap().optional()
})

/** Complete a file's user with what commands have set. A reason stays only as long as its user is disabled. */
export function withKeptSettings(
  filed: z.output<typeof filedUser>,
  present: Partial<UserDefinition> = {}
): z.output<typeof userSettings> {
  const { enabled = present.enabled ?? true, expires = present.expires ?? '' } = filed
  return { ...filed, enabled, expires, reason: filed.reason ?? (enabled ? '' : (present.reason ?? '')) }
}

/** Users in one request `user-apply` to the role `accounts`. */
export const USER_BATCH_MAX = 2_000
export interface UserBatchAnswer {
  readonly refused: ReadonlyArray<{ readonly name: string; readonly problem: string }>
  /** Whether the other users were written. If the role refuses a user, none is; if only the log does, the rest are. */
  readonly isWritten: boolean
  /** Sentences about proxies that may still admit users who have lost access. */
  readonly notes?: readonly string[]
}
