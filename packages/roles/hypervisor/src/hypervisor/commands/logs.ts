/** What the guests of this node have printed, for `hivemind vm logs` and `app logs`. */
import { logRequest, replicaFields } from '@hivemind/contracts'
import { type Ask, type AskContext, defineAsk, requireApp } from '@hivemind/role'
import * as z from 'zod'
import type { OutputFiles } from '../drivers/driver.ts'
import { readOutput } from '../drivers/output-files.ts'
import type { NodeLogs } from '../logs/node-logs.ts'
import type { View } from '../view.ts'

type Context = AskContext<unknown, View>

/** Programs print what not everybody may know. */
const TERMS = { reads: true, local: true, needs: 'operator', ownNode: true } as const

const guestRequest = z.strictObject({
  vm: z.string().max(63), tail: z.int().min(0).optional(), follow: z.boolean().default(false),
  health: z.boolean().default(false)
})

/** @param find - throws when the guest is not on this node */
export function logAsks (logs: NodeLogs, find: (vm: string) => OutputFiles): Record<string, Ask<unknown, View>> {
  function readGuest ({ vm, tail, follow, health }: z.output<typeof guestRequest>, { signal, caller, view }: Context) {
    const owner = logs.ownerOf(vm)
    const replica = owner ?? replicaFields.safeParse(view.vms.get(vm)?.definition['replica']).data
    requireApp(caller, replica?.application)
    if (replica === undefined || health) {
      const files = health ? { paths: [find(vm).failedCheck ?? ''] } : find(vm)
      return readOutput(files, { tail, follow: follow ? signal : undefined, idle: () => { find(vm) } })
    }
    if (owner === undefined) find(vm)
    return logs.readReplica(vm, { tail }, follow ? signal : undefined)
  }
  return {
    'logs': defineAsk(guestRequest, readGuest, { ...TERMS, scoped: { app: null } }),
    'app-logs': defineAsk(logRequest, (request, { signal }: Context) => logs.readApplication(request, signal),
      { ...TERMS, scoped: { app: ({ app }) => app } })
  }
}
