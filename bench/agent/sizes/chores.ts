/** The team's role in the states of `bench -- sizes`. It checks its orders, and has an action that never ends. */
import { once } from 'node:events'
import { defineKind, defineRole } from '@hivemind/role'
import * as z from 'zod'

const ORDER = defineKind('order', { number: z.int() })

export const role = defineRole({
  name: 'chores',
  version: '1.0.0',
  holders: 1,
  config: z.object({}),
  kinds: [ORDER],
  watches: { resources: [ORDER] },
  select: () => null,
  reconcile() {},
  checkResource: () => null,
  actions: {
    wait: {
      about: 'Wait.',
      input: z.object({}),
      run: async (_input, { signal }) => void (await once(signal, 'abort'))
    },
    pass: { about: 'End at once.', input: z.object({}), run: async () => null }
  }
})
