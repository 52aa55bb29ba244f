/** What the guests of this node have printed, for `hivemind vm logs`. */
import { replicaFields } from '@hivemind/contracts'
import { type Ask, type AskContext, defineAsk, requireApp } from '@hivemind/role'
import * as z from 'zod'
import type { OutputFiles } from '../drivers/driver.ts'
import { readOutput } from '../drivers/output-files.ts'
import type { View } from '../view.ts'

/** @param find - throws when the guest is not on this node */
export const logsAsk = (find: (vm: string) => OutputFiles): Ask<unknown, View> => defineAsk(
  z.strictObject({ vm: z.string().max(63), tail: z.int().min(0).optional(), follow: z.boolean().default(false) }),
  ({ vm, tail, follow }, { signal, caller, view }: AskContext<unknown, View>) => {
    requireApp(caller, replicaFields.safeParse(view.vms.get(vm)?.definition['replica']).data?.application)
    return readOutput(find(vm), { tail, follow: follow ? signal : undefined, idle: () => { find(vm) } })
  },
  // Programs print what not everybody may know.
  { reads: true, local: true, needs: 'operator', ownNode: true, scoped: { app: null } }
)
