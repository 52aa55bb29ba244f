/**
 * The log limits the schemas of kinds, and a role whose schema it refuses cannot be enabled.
 *
 * Roles: all.
 */
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { checkRoleKinds, type Kind } from '@hivemind/control'
import type { Role } from '@hivemind/role'
import t from 'tap'
import { withKeptFields } from '../../src/http/handlers/workloads/kind-adoption.ts'

t.test('the log accepts the schema of every shipped kind', async t => {
  for (const { name, module } of SHIPPED_ROLES) {
    const { role } = (await import(module)) as { readonly role: Role }
    t.equal(checkRoleKinds({ kinds: new Map(), resources: new Map() }, name, role.manifest.kinds), null, name)
  }
})

t.test("the kinds of a shipped role are those of its code, and only a team's own keep dropped fields", async t => {
  const schema = { type: 'object' }
  const earlier = { type: 'object', properties: { old: { type: 'string' } } }
  const schemaFor = (at: string, definer: string): unknown =>
    withKeptFields(
      { kinds: new Map([['route', { schema: earlier, role: definer } as unknown as Kind]]) },
      { role: 'nginx', source: { type: 'package', at }, kinds: [{ kind: 'route', schema }] }
    ).kinds[0]?.schema
  t.strictSame(schemaFor('nginx', 'nginx'), schema)
  t.strictSame(schemaFor('our-nginx', 'nginx'), earlier)
})

t.test('a role drops a field of a kind that it shares with another role, and changes nothing else in it', async t => {
  const stored = { type: 'object', properties: { old: { type: 'string' } } }
  const schemaFor = (schema: { type: string; title?: string }, definer?: string): unknown =>
    withKeptFields(
      { kinds: new Map([['site', { schema: stored, role: definer } as unknown as Kind]]) },
      { role: 'second', source: { type: 'path', at: '/opt/second' }, kinds: [{ kind: 'site', schema }] }
    ).kinds[0]?.schema
  const dropped = { type: 'object' }
  const other = { type: 'object', title: 'other' }
  t.strictSame(schemaFor(dropped, 'first'), stored)
  t.strictSame(schemaFor(other, 'first'), other)
  t.strictSame(schemaFor(dropped), dropped, 'the kind of an operator is adopted instead')
})
