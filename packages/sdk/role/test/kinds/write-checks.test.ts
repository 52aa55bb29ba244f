/** What the runner refuses by a role's kinds alone, before and without the role's own check of a resource. */
import t, { type Test } from 'tap'
import * as z from 'zod'
import type { ResourceWrite } from '../../src/definition/hooks.ts'
import { defineKind, defineRole, type ResourceRow, type Role } from '../../src/index.ts'
import { Runner } from '../../src/runner/runner.ts'
import { row } from './rows.ts'

const steps = <Step extends z.ZodType>(step: Step) => z.array(step).optional()
const FIRST = defineKind('job', {
  port: z.int(),
  command: z.string().optional(),
  steps: steps(z.object({ id: z.int(), user: z.string().optional() }))
})
const SECOND = defineKind('job', { port: z.int(), steps: steps(z.object({ id: z.int() })) })
const jobs = { name: 'jobs', version: '1.0.0', holders: 'every', config: z.object({}), select: () => null } as const
const enabled = defineRole({ ...jobs, kinds: [FIRST], reconcile() {} }).manifest.kinds
const typed = defineRole({ ...jobs, kinds: [SECOND], watches: { resources: [SECOND] }, reconcile() {} })
const untyped = defineRole({
  ...jobs,
  kinds: Object.fromEntries(typed.manifest.kinds.map(({ kind, schema }) => [kind, schema])),
  watches: { resources: ['job'] },
  reconcile() {}
})

function runnerOf(t: Test, role: Role): Runner {
  const runner = new Runner(role, { self: { id: 'a', name: 'a' }, config: {}, emit() {} } as never)
  t.teardown(() => runner.stop())
  return runner
}

for (const [name, role] of Object.entries({ defineKind: typed, 'a JSON Schema': untyped })) {
  t.test(`only an admin sets a retired field of a kind from ${name}`, async t => {
    const verdictOn = async (fields: ResourceRow['definition'], write: ResourceWrite = {}): Promise<unknown> =>
      await runnerOf(t, role).checkResource(row('job', 'one', { port: 1, ...fields }), write, false, enabled)
    const before = {
      port: 2,
      command: 'ls',
      steps: [
        { id: 1, user: 'root' },
        { id: 2, user: 'web' }
      ]
    }
    t.match(await verdictOn({ command: 'ls' }), /^command: .*only an admin/)
    t.match(await verdictOn({ command: 'rm' }, { before }), /^command: /)
    t.match(await verdictOn({ steps: [{ id: 1 }, { id: 2, user: 'root' }] }, { before }), /^steps\.1\.user: /)
    t.equal(await verdictOn({ command: 'rm' }, { before, isAdmin: true }), null)
    t.equal(await verdictOn({ command: 'ls', steps: [{ id: 3, user: 'root' }] }, { before }), null, 'they are kept')
    t.equal(await verdictOn({ steps: before.steps.toReversed() }, { before }), null, 'items move')
    t.equal(await verdictOn({ misspelt: 1 }), null, 'the log refuses a field that no version has had')
  })
}

t.test('a role without a check and without retired fields need not be asked again', async t => {
  t.equal(await runnerOf(t, untyped).checkResource(row('job', 'one', {}), {}, false, untyped.manifest.kinds), false)
})

t.test('a role without a view refuses a resource that it could not read', async t => {
  const standby = runnerOf(t, typed)
  const holder = runnerOf(t, typed)
  const none = { put: [], drop: [] }
  for (const runner of [standby, holder])
    runner.apply({ members: none, feeds: none, resources: { put: [row('job', 'bad', {})], drop: [] } } as never)
  holder.update({ index: 1, fence: 2, degraded: false })
  for (const runner of [holder, standby]) t.match(await runner.checkResource(row('job', 'one', {})), /^port: /)
})
