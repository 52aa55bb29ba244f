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
    const { role } = await import(module) as { readonly role: Role }
    t.equal(checkRoleKinds({ kinds: new Map(), resources: new Map() }, name, role.manifest.kinds), null, name)
  }
})

t.test('the kinds of a shipped role are those of its code, and only a team\'s own keep dropped fields', async t => {
  const [schema, earlier] = [{ type: 'object' }, { type: 'object', properties: { old: { type: 'string' } } }]
  const schemaFor = (at: string, definer: string): unknown => withKeptFields(
    { kinds: new Map([['route', { schema: earlier, role: definer } as unknown as Kind]]) },
    { role: 'nginx', source: { type: 'package', at }, kinds: [{ kind: 'route', schema }] }
  ).kinds[0]?.schema
  t.strictSame(schemaFor('nginx', 'nginx'), schema)
  t.strictSame(schemaFor('our-nginx', 'nginx'), earlier)
  t.strictSame(schemaFor('our-nginx', 'another'), schema)
})
