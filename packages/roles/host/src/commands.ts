/** The asks behind `hivemind service`, whose commands run in the client. */
import { closedRangeOf } from '@hivemind/contracts'
import { type Ask, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import { droppedParts, listInput, selectServices, service } from './service.ts'
import type { RegistryHolder } from './service-registry.ts'

export const asksOf = (holder: RegistryHolder): Readonly<Record<string, Ask>> => ({
  register: defineAsk(
    service, async wanted => {
      const before = await holder.registry.register(wanted)
      return { service: wanted, replaced: before !== undefined, dropped: before ? droppedParts(before, wanted) : [] }
    },
    {
      local: true, needs: 'operator', ownNode: true,
      // A script runs with the rights of the agent, and a balancer would connect to the address as its own.
      stricter: {
        needs: 'admin',
        about: 'with a check that runs a program, or a loopback or link-local address',
        when: one => one.check?.type === 'script' || closedRangeOf(one.address ?? '') !== undefined
      },
      audit: ({ name, check }) => (check?.type === 'script' ? `${name}, checked by ${check.argv[0]}` : name)
    }
  ),
  deregister: defineAsk(z.strictObject({ name: z.string() }), async ({ name }) => {
    await holder.registry.deregister(name)
    return { name }
  }, { local: true, needs: 'operator', ownNode: true, audit: ({ name }) => name }),
  list: defineAsk(
    listInput, ({ selector }) => ({ services: selectServices(holder.registry.list(), selector) }),
    { reads: true, local: true }
  )
})
