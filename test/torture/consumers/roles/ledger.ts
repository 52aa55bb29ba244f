/** A role with one holder that books each event exactly once. The functions that it calls are in ../schema.sql. */
import { defineRole } from '@hivemind/role'
import { config, events, numbersOf, Session } from './store.ts'

const session = new Session()

export const role = defineRole({
  name: 'ledger',
  version: '1.0.0',
  holders: 'one',
  config,
  select: () => 0,
  reconcile() {},
  consumes: {
    numbers: {
      events,
      async resume(context) {
        const values = [context.fence, context.self.name]
        const [row] = await session.query<{ at: string | null }>(context, 'select take_over($1, $2) as at', values)
        return row?.at ?? null
      },
      async apply(batch, context) {
        const values = [context.fence, numbersOf(batch), batch.at(-1)?.position]
        await session.query(context, 'select book($1, $2, $3)', values)
      }
    }
  }
})
