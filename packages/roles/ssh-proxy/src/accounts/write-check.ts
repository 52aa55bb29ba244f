/** Checks a user that the API or a team's role writes directly, and not through a command of this role. Pure. */
import { USER } from '@hivemind/contracts'
import type { ResourceRow, ResourceWrite } from '@hivemind/role'
import { userProblem } from '../shared/access.ts'
import { isBlank, NOT_BLANK } from '../shared/quota.ts'
import { type User, userOf } from '../shared/user.ts'
import type { AccountsView } from './view.ts'

/** @returns why the write is refused, or null */
export function directWriteProblem(row: ResourceRow, view: AccountsView, write: ResourceWrite): string | null {
  // The log refuses a malformed user by the same schema, with the error that every kind gives.
  if (row.kind !== USER.name || !USER.schema.safeParse(row.definition).success) return null
  const user = userOf(row)
  return (
    userProblem(user, view.users) ??
    blankQuotaProblem(user, write) ??
    suspensionProblem(user, write) ??
    view.upgradeProblem([user])
  )
}

const blankQuotaProblem = ({ quota }: User, { before }: ResourceWrite): string | null =>
  isBlank(quota) && quota !== before?.['quota'] ? `the quota is invalid; expected ${NOT_BLANK}` : null

/** This role would soon lift a suspension that it has not decided, and so admit a user whom somebody has shut out. */
function suspensionProblem(user: User, { isAdmin, before }: ResourceWrite): string | null {
  const field = (['suspended', 'suspendedUntil'] as const).find(one => user[one] !== '' && user[one] !== before?.[one])
  if (field === undefined || isAdmin === true) return null
  return `${field} is set only by the accounts role; to refuse a user, set "enabled" to false, with a "reason"`
}
