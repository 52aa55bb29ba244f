/** Goal: `role test` and `role enable` say what they have left out, and what to do about it. */
import type { Context } from '@hivemind/command'
import t from 'tap'
import { reportEarlierEvents } from '../../src/roles/handovers.ts'
import { ran } from '../running.ts'

t.test('role test names the files that look like tests and are not run', async t => {
  const path = t.testdir({
    'index.mjs': `import { defineRole } from '@hivemind/role'
      import { z } from 'zod'
      export const role = defineRole({
        name: 'pages', version: '1.0.0', holders: 'every', config: z.object({}), select: () => 0, reconcile () {}
      })`,
    ...Object.fromEntries(
      ['index.test.js', 'index.tests.ts', 'index.spec.ts', 'test.ts', 'latest.ts', 'test-data.ts'].map(name => [
        name,
        ''
      ])
    ),
    src: { 'store.test.ts': '' },
    node_modules: { one: { 'test.js': '' } }
  })
  t.has(await ran(['role', 'test', path]), {
    exit: 0,
    err:
      'these files look like tests, but were not run: index.spec.ts, index.tests.ts, src/store.test.ts, test.ts\n' +
      '  Tests must be named *.test.ts or *.test.js, and be directly in the directory that you give to role test.\n'
  })
})

t.test('the note about an event that came before its consumer has the command that applies it', async t => {
  const items: Record<string, readonly object[]> = {
    'role-list': [{ name: 'welcome', consumes: [{ name: 'users', events: ['user.created'], from: 'now' }] }],
    'log-search': [{ type: 'user.created', index: 31 }]
  }
  const client = { call: async (route: string) => ({ items: items[route] ?? [] }) }
  const hints: string[] = []
  const context = { client: async () => client, progress: { hint: (line: string) => hints.push(line) } }
  await reportEarlierEvents(context as unknown as Context, { name: 'welcome' }, 32)
  t.match(hints.join(), 'hivemind role seek welcome users --to 31')
})
