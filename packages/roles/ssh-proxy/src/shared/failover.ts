/** The errors of a request or write during which the role's process, its node or the leader has failed. Pure. */
const CODES: readonly string[] = [
  'HIVE_ROLE_ENDED',
  'HIVE_ROLE_REVOKED',
  'HIVE_ROLE_ELSEWHERE',
  'HIVE_ROLE_FENCED',
  'HIVE_ROLE_BEHIND',
  'HIVE_AGENT_STOPPING',
  'HIVE_NOT_LEADER',
  'HIVE_DEGRADED',
  'HIVE_TIMEOUT'
]

/** Such an error says nothing against the users that were to be written. */
export const isFailover = ({ code }: { readonly code: string }): boolean => CODES.includes(code)
