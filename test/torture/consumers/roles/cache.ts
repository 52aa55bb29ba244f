/** A role that applies each event on every node, and so relies on local checkpoints. */
import { defineRole } from '@hivemind/role'
import { config, events, numbersOf, Session } from './store.ts'

const session = new Session()

export const role = defineRole({
  name: 'cache',
  version: '1.0.0',
  holders: 'every',
  config,
  select: () => 0,
  reconcile() {},
  consumes: {
    numbers: {
      events,
      apply: (batch, context) =>
        session.query(context, 'select deliver($1, $2)', [`cache on ${context.self.name}`, numbersOf(batch)])
    }
  }
})
