/** Which enabled roles use a type of events. During a rolling update, both versions of a role count. Pure. */
import type { Control, Role, RoleSpec } from '@hivemind/control'

type Roles = Pick<Control, 'roles'>

export const versionsOf = (role: Role | undefined): readonly RoleSpec[] =>
  [role, role?.update?.to].filter(version => version !== undefined)

const rolesWith = ({ roles }: Roles, matches: (version: RoleSpec) => boolean): string[] =>
  [...roles.values()]
    .filter(role => versionsOf(role).some(matches))
    .map(({ id }) => id)
    .sort()

export const producersOf = (control: Roles, type: string): string[] =>
  rolesWith(control, ({ proposes }) => proposes.events.includes(type))

export const consumersOf = (control: Roles, type: string): string[] =>
  rolesWith(control, ({ consumes = [] }) => consumes.some(({ events }) => events.includes(type)))
