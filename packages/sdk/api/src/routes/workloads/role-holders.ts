/** The routes that act on one holder of a role: restart its process, or give the role to another node. */
import * as z from 'zod'
import { one, written } from '../../schemas/envelope.ts'
import { reason } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'
import { byRole, roleName } from './roles.ts'

const member = z.string().min(1).max(128)
const holder = member.optional().meta({ description: 'Name or ID of a holder. Required if the role has several.' })

const roleOnNode = {
  role: z.object({ name: roleName, revision: z.int().min(1) }),
  node: z.string().meta({ description: 'Name of the member on which the role starts.' })
}

export const routes = {
  'role-restart': {
    about:
      'Restart the process of a role on one node. The role is not ready there until the new process has started up.',
    method: 'POST',
    path: '/v1/roles/{name}/restart',
    permission: 'admin',
    params: byRole,
    body: z.strictObject({ on: holder, reason: reason.optional() }),
    response: one('RoleRestarted', z.object(roleOnNode).meta({ id: 'RoleRestarted' })),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  },

  'role-move': {
    about: 'Move a role with a limited number of holders to another node.',
    method: 'POST',
    path: '/v1/roles/{name}/move',
    permission: 'admin',
    params: byRole,
    body: z.strictObject({
      to: member.meta({ description: 'Name or ID of the new holder.' }),
      from: holder,
      reason: reason.optional()
    }),
    response: one('RoleMoved', written.extend(roleOnNode).meta({ id: 'RoleMoved' })),
    errors: [...LEADER_ERRORS, 'HIVE_NOT_FOUND']
  }
} as const satisfies Routes
