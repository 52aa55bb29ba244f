/** Users and the host key of the role `ssh-proxy`, which `hivemind lab fleet` sets up. Pure. */
import * as z from 'zod'
import { type DefinitionOf, defineKind } from './kind.ts'

/** The private key with which all proxies identify themselves. */
export const HOST_KEY_SECRET = 'ssh-proxy-host-key'

const text = (length: number, about: string): z.ZodDefault<z.ZodString> =>
  z.string().max(length).describe(about).default('')

export const USER = {
  ...defineKind('user', {
    keys: z.array(z.string().max(4_096)).max(32).default([]),
    groups: z.array(z.string().max(63)).max(64).default([]),
    enabled: z.boolean().default(true),
    expires: text(40, 'A date or time; empty for never.'),
    quota: text(40, 'Bytes in a day, week or month, such as 50GB/month; empty for no limit.'),
    reason: text(256, 'Why the user is disabled.'),
    suspended: text(256, 'Why the role accounts refuses the user; empty when it does not.'),
    suspendedUntil: text(40, 'When that ends by itself; empty for never.')
  }),
  logsDescriptions: true
}
export type UserDefinition = DefinitionOf<typeof USER>
