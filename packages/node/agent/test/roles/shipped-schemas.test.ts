/**
 * The log limits the schemas of kinds, and a role whose schema it refuses cannot be enabled.
 *
 * Roles: all.
 */
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { checkRoleKinds } from '@hivemind/control'
import type { Role } from '@hivemind/role'
import t from 'tap'

t.test('the log accepts the schema of every shipped kind', async t => {
  for (const { name, module } of SHIPPED_ROLES) {
    const { role } = await import(module) as { readonly role: Role }
    t.equal(checkRoleKinds({ kinds: new Map(), resources: new Map() }, name, role.manifest.kinds), null, name)
  }
})
