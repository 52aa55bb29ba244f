/** The asks behind `hivemind service`, whose commands run in the client. */
import { closedRangeOf, findNewSecrets } from '@hivemind/contracts'
import { type Ask, type AskContext, defineAsk, type Loss } from '@hivemind/role'
import * as z from 'zod'
import { droppedParts, fullName, listInput, type Service, selectServices, service } from './service.ts'
import type { RegistryHolder } from './service-registry.ts'
import { IDS_PENDING, type View } from './stored.ts'

/** Every viewer can list the checks of a node. The secrets that a check has already are no further loss. */
function secretLosses(wanted: Service, present: Service | undefined): Loss[] {
  if (findNewSecrets(wanted.check, present?.check).length === 0) return []
  const name = fullName(wanted)
  const remedy =
    'A check cannot use a stored secret. Check a URL that needs none, or run a script that reads it from a file.'
  return [
    { kind: 'reveals', name, text: `shows every viewer what looks like a secret, in the check of ${name}`, remedy }
  ]
}

export const asksOf = (holder: RegistryHolder): Readonly<Record<string, Ask<unknown, View>>> => ({
  register: defineAsk(
    service,
    async (wanted, { view, requireAccepted }: AskContext<unknown, View>) => {
      if (wanted.id !== undefined && !view.supportsIds) throw new Error(IDS_PENDING)
      const present = holder.registry.list().find(one => fullName(one.service) === fullName(wanted))
      requireAccepted(secretLosses(wanted, present?.service))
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
