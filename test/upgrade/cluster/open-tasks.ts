/**
 * Tasks that the old release adds, and the new one finishes. One runs while its agent is upgraded, one has failed and
 * holds its queue, and two wait in that queue.
 *
 * Load it only after `requireRelease`, like `upgrade-steps.ts`.
 */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { until } from '../../rig/until.ts'
import { hivemind, site } from './upgrade-steps.ts'

const BOOKS = site.path('books')

/** Each action adds the ID of its task to a file. Until the folder exists, `book` fails and `audit` waits. */
const ROLE = `import { appendFileSync, existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

const BOOKS = ${JSON.stringify(BOOKS)}

export const role = defineRole({
  name: 'clerk', version: '1.0.0', holders: 'every', config: z.object({}),
  select: () => null,
  reconcile () {},
  actions: {
    book: {
      about: 'Make an entry.', input: z.object({}),
      run: (_, { task }) => appendFileSync(BOOKS + '/entries', task + '\\n')
    },
    audit: {
      about: 'Wait for the books.', input: z.object({}),
      async run (_, { task, signal }) {
        while (!existsSync(BOOKS)) await delay(200, null, { signal })
        appendFileSync(BOOKS + '/audits', task + '\\n')
      }
    }
  }
})
`

const TASKS = [
  { id: 'running', words: ['audit'], state: 'begun' },
  { id: 'first', words: ['book', '--queue', 'entries', '--hold'], state: 'failed' },
  { id: 'second', words: ['book', '--queue', 'entries', '--any'], state: 'waiting' },
  { id: 'third', words: ['book', '--queue', 'entries'], state: 'waiting' }
] as const

async function stateOf(id: string): Promise<string> {
  const { item } = await site.a.client.call('task-show', { params: { id } })
  return item.ledger.map(({ state }) => state).join()
}

export async function openTasks(): Promise<void> {
  site.write('clerk/index.ts', ROLE)
  await hivemind('old', 'a', ['role', 'enable', site.path('clerk'), '--on', 'c'])
  for (const { id, words, state } of TASKS) {
    await hivemind('old', 'a', ['task', 'run', 'clerk', ...words, '--id', id, '--detach'])
    await until(`the state ${state} of task ${id}`, async () => (await stateOf(id)) === state)
  }
}

export async function finishTasks(t: Test): Promise<void> {
  for (const { id, state } of TASKS) t.equal(await stateOf(id), state, `task ${id} has kept its state`)
  mkdirSync(BOOKS)
  await hivemind('new', 'a', ['task', 'retry', 'first'])
  for (const id of ['running', 'third']) await hivemind('new', 'a', ['task', 'wait', id, '--for', '2m'])
  t.equal(readFileSync(join(BOOKS, 'entries'), 'utf8'), 'first\nsecond\nthird\n')
  t.equal(readFileSync(join(BOOKS, 'audits'), 'utf8'), 'running\n')
}
