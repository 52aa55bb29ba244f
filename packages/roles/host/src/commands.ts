/** The asks behind `hivemind service`, whose commands run in the client. */
import { closedRangeOf } from '@hivemind/contracts'
import { type Ask, type AskContext, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import { IDS_PENDING, type View } from './compat.ts'
import { droppedParts, fullName, listInput, selectServices, service } from './service.ts'
import type { RegistryHolder } from './service-registry.ts'

export const asksOf = (holder: RegistryHolder): Readonly<Record<string, Ask<unknown, View>>> => ({
  register: defineAsk(
    service,
    async (wanted, { view }: AskContext<unknown, View>) => {
      if (wanted.id !== undefined && !view.supportsIds) throw new Error(IDS_PENDING)
      const before = await holder.registry.register(wanted)
      if (before === undefined) return { service: wanted, replaced: false, dropped: [] }
      const former = { port: before.port, ...(before.address !== undefined && { address: before.address }) }
      return { service: wanted, replaced: true, dropped: droppedParts(before, wanted), former }
    },
    {
      local: true,
      needs: 'operator',
      ownNode: true,
      // A script runs with the rights of the agent, and a balancer would connect to the address as its own.
      stricter: {
        needs: 'admin',
        about: 'with a check that runs a program, or a loopback or link-local address',
        when: one => one.check?.type === 'script' || closedRangeOf(one.address ?? '') !== undefined
      },
      audit: one => fullName(one) + (one.check?.type === 'script' ? `, checked by ${one.check.argv[0]}` : '')
    }
  ),
  deregister: defineAsk(
    z.strictObject({ name: z.string(), id: z.string().optional() }),
    async instance => {
      await holder.registry.deregister(instance)
      return instance
    },
    { local: true, needs: 'operator', ownNode: true, audit: fullName }
  ),
  list: defineAsk(listInput, ({ selector }) => ({ services: selectServices(holder.registry.list(), selector) }), {
    reads: true,
    local: true
  })
})
