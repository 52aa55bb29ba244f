/** A role with one holder that has no `resume`, and so relies on its checkpoints. It also runs the queue of tasks. */
import { setTimeout as pause } from 'node:timers/promises'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
import { config, events, numbersOf, Session } from './store.ts'

/** Long enough that many faults interrupt a task. */
const WORK_MS = 200
const forEvents = new Session()
const forTasks = new Session()

export const role = defineRole({
  name: 'mailer',
  version: '1.0.0',
  holders: 'one',
  config,
  select: () => 0,
  reconcile() {},
  consumes: {
    numbers: {
      events,
      apply: (batch, context) => forEvents.query(context, "select deliver('mailer', $1)", [numbersOf(batch)])
    }
  },
  actions: {
    send: {
      needs: 'operator',
      input: z.object({ number: z.int() }),
      async run({ number }, context) {
        await pause(WORK_MS)
        await forTasks.query(context, 'insert into task_runs (fence, number) values ($1, $2)', [context.fence, number])
      }
    }
  }
})
