/** A role that is enabled takes over a kind that an operator has defined. If the role is refused, the kind stays. */
import { errorFromCode } from '@hivemind/control'
import t, { type Test } from 'tap'
import { MANIFEST } from '../fixtures/applied.ts'
import { startServer } from '../fixtures/server.ts'

/** The operator's kind `vm` has only `cpus`. */
const schema = { type: 'object', properties: { cpus: { type: 'integer' }, image: { type: 'string' } } }

async function enable(t: Test, isRefused: boolean, dryRun?: true) {
  const { client, node } = await startServer(t)
  node.describeRole = async () => ({ name: 'lead', ...MANIFEST, kinds: [{ kind: 'vm', schema }] })
  node.before = async request => {
    const isEnabling = request.type === 'propose' && request.drafts[0]?.type === 'role-enabled'
    node.error = isEnabling && isRefused ? errorFromCode('HIVE_ROLE_CHANGED', 'somebody was faster') : null
  }
  const body = { source: { type: 'path', at: '/r' }, ...(dryRun === undefined ? {} : { dryRun }) } as const
  const enabled = await client.call('role-enable', { body }, { deadlineMs: 60_000 }).catch((error: unknown) => error)
  const entries = node.asked.flatMap(request => (request.type === 'propose' ? request.drafts : []))
  return { enabled, entries: entries.map(({ type, body }) => ({ type, body })) }
}

t.test('the schema of the operator is removed before the role is enabled', async t => {
  const { enabled, entries } = await enable(t, false)
  t.match(enabled, { item: { role: { name: 'lead', adopts: ['vm'] } } })
  t.match(entries, [
    { type: 'kind-removed', body: { kind: 'vm', from: 1 } },
    { type: 'role-enabled', body: { kinds: [{ schema }] } }
  ])
  t.equal(entries.length, 2)
})

t.test('the schema of the operator is restored when the role is refused', async t => {
  const { enabled, entries } = await enable(t, true)
  t.match(enabled, { code: 'HIVE_ROLE_CHANGED' })
  t.match(entries.at(-1), { type: 'kind-defined', body: { kind: 'vm', from: 0, schema: { properties: { cpus: {} } } } })
})

t.test('a dry run lists the kinds that the role would take over, and writes nothing', async t => {
  const { enabled, entries } = await enable(t, false, true)
  t.match(enabled, { item: { dryRun: true, role: { adopts: ['vm'] } } })
  t.same(entries, [])
})
