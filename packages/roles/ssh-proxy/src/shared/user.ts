/** Users as the log has them: resources of the kind `user`. Pure. */
import { USER, type UserDefinition } from '@hivemind/contracts'
import { notFound, type ResourceRow } from '@hivemind/role'
import * as z from 'zod'

/** Topic on which proxies publish what they have applied. */
export const USERS = 'ssh-users'

/** Input of the commands. */
export const userName = z.string().min(1).max(63).describe('Name of the user.')
export const unknownUser = (name: string): Error => notFound(`there is no user "${name}"; hivemind user list shows all`)
/** What commands show of users in a table. */
export const USER_COLUMNS = ['name', 'access', 'groups', 'keys', 'expires', 'quota']

export interface User extends UserDefinition {
  readonly id: string
  readonly name: string
  /** Absent while the user is not in the log. */
  readonly createdIndex?: number | undefined
}

type UserRow = Pick<ResourceRow, 'id' | 'name' | 'definition' | 'createdIndex'>

export const userOf = ({ id, name, definition, createdIndex }: UserRow): User => ({
  ...USER.schema.parse(definition),
  id,
  name,
  ...(createdIndex !== undefined && { createdIndex })
})

/** A new user without anything. */
export const NEW_USER: UserDefinition = USER.schema.parse({})

/** Whether a user was suspended for a used-up quota, which is the only kind of suspension that has an end date. */
export const hasQuotaSuspension = ({ suspendedUntil }: Pick<User, 'suspendedUntil'>): boolean => suspendedUntil !== ''
