/** Names of the calls between agents about roles. handlers.ts answers them, and is loaded with the first one. */

/** `role-ask` with a reason or as a dry run. Agents of 0.1.1 would ignore both, and write; this name they refuse. */
export const ASK_WITH_TERMS = 'role-ask-with-terms'
/** `role-ask` of a deployer. Agents of 0.1.2 would take it for an operator; this name they refuse. */
export const ASK_WITH_SCOPE = 'role-ask-with-scope'

export const ROLE_CALLS: readonly string[] =
  ['role-ask', ASK_WITH_TERMS, ASK_WITH_SCOPE, 'role-status', 'role-commands', 'role-facts']
