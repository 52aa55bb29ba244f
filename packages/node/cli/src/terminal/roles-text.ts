/** The roles of a node as text, for `hivemind` and `hivemind-lite`. */
import type { Member } from '@hivemind/api'

/** `dns,nginx`, a dash for none, or a question mark if the agent does not tell. */
export const rolesText = ({ roles }: Pick<Member, 'roles'>): string =>
  roles === undefined ? '?' : roles.join(',') || '-'
