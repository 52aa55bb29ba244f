/** The asks that change an application. Their commands run in the client, which follows the rollout. */

import {
  APPLICATION_LIMITS,
  announcementsOf,
  applicationName,
  applyRequest,
  envSetRequest,
  envUnsetRequest,
  type Plan,
  restoreRequest
} from '@hivemind/contracts'
import { type Ask, defineAsk, type RoleState, type ScopeGrant } from '@hivemind/role'
import * as z from 'zod'
import { apply, promote, removeApplication, restart, rollBack, scale } from '../orders/applications.ts'
import type { OrderContext } from '../orders/order.ts'
import type { OrderQueue } from '../orders/queue.ts'
import { restore } from '../orders/restore.ts'
import { start, stop } from '../orders/stops.ts'
import { setVariables, unsetVariables } from '../orders/variables.ts'
import { findWaysBack, waysBackInput } from '../orders/ways-back.ts'

const { servicesMax, replicasMax } = APPLICATION_LIMITS
const named = z.strictObject({ name: applicationName })
const chosen = named.extend({ services: z.array(applicationName).max(servicesMax).default([]) })
const counts = z
  .record(applicationName, z.int().min(0).max(replicasMax))
  .refine(given => Object.keys(given).length <= servicesMax, `expected at most ${servicesMax} services`)

const sourceAndCopy = ({ name, as }: z.output<typeof restoreRequest>): string =>
  as === undefined ? name : `${name} as ${as}`

export function orderAsks(queue: OrderQueue): Readonly<Record<string, Ask<unknown, RoleState>>> {
  // Whether an order needs an admin depends on the application, so `state/rights.ts` decides that.
  const order = <Schema extends z.ZodType>(
    schema: Schema,
    nameIn: (input: z.output<Schema>) => string,
    answer: (input: z.output<Schema>, context: OrderContext, now: number) => Promise<Plan>,
    { grant, audit = nameIn }: { readonly grant?: ScopeGrant; readonly audit?: typeof nameIn } = {}
  ): Ask<unknown, RoleState> =>
    defineAsk(
      schema,
      async (input, context: OrderContext) => {
        const plan = await queue.run(context, async now => await answer(input, context, now))
        context.announce(...announcementsOf(plan))
        return plan
      },
      { needs: 'operator', dryRun: true, audit, scoped: { app: nameIn, ...(grant && { grant }) } }
    )
  const name = (input: { readonly name: string }): string => input.name
  return {
    'app-apply': order(applyRequest, ({ application }) => application.name, apply),
    'app-rollback': order(named.extend({ release: z.int().min(1).optional() }), name, rollBack),
    'app-restart': order(chosen, name, restart),
    'app-stop': order(chosen, name, stop),
    'app-start': order(chosen.extend({ force: z.boolean().default(false) }), name, start),
    'app-scale': order(named.extend({ replicas: counts }), name, scale),
    'app-restore': order(restoreRequest, name, restore, { grant: 'restores', audit: sourceAndCopy }),
    'app-env-set': order(envSetRequest, name, setVariables),
    'app-env-unset': order(envUnsetRequest, name, unsetVariables),
    'app-promote': order(named, name, promote),
    'app-remove': order(named, name, removeApplication),
    'app-ways-back': defineAsk(
      waysBackInput,
      async (request, context: OrderContext) => {
        const dryRun = { ...context, dryRun: true }
        return await queue.run(dryRun, async now => await findWaysBack(request, dryRun, now))
      },
      { reads: true, scoped: { app: name } }
    )
  }
}
