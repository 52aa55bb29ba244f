/** The example role of `lab up --demo`. It is a text, because the lab has no files of its own in an installation. */

export const TILL_ROLE = `/** Adds up the orders in the log. If its node fails, another one takes over. */
import { defineAsk, defineEvent, defineRole } from '@hivemind/role'
import { z } from 'zod'

const ORDERED = defineEvent('till.ordered', { cents: z.int() })

/** The total is a resource of the cluster, with the index of the last order that it includes. */
const total = z.object({ orders: z.int().default(0), cents: z.int().default(0), through: z.int().default(0) })

export const role = defineRole({
  name: 'till',
  version: '1.0.0',
  holders: 'one',
  events: [ORDERED], // The cluster refuses an order with any other payload.
  proposes: { resources: ['till'] },

  consumes: {
    orders: {
      events: [ORDERED],
      async apply (events, { resources }) {
        const row = await resources.find('till', 'total') ?? await resources.create('till', 'total')
        await resources.change(row, ({ definition }) => {
          const sum = total.parse(definition)
          for (const { index, payload } of events) {
            if (index <= sum.through) continue // A new holder may get the last orders again.
            sum.orders += 1
            sum.cents += payload.cents
            sum.through = index
          }
          return { definition: sum }
        })
      }
    }
  },

  asks: {
    total: defineAsk(z.object({}), async (_input, { resources, self }) => {
      const row = await resources.find('till', 'total')
      const { orders, cents } = total.parse(row?.definition ?? {})
      return { orders, cents, holder: self.name }
    }, { reads: true, needs: 'viewer' })
  },
  commands: { total: { about: 'Show the total of all orders.', format: 'fields' } }
})
`
