/** Names of the calls between agents about roles. handlers.ts answers them, and is loaded with the first one. */

/** `role-ask` with a reason or as a dry run. Agents of 0.1.1 would ignore both, and write; this name they refuse. */
export const ASK_WITH_TERMS = 'role-ask-with-terms'

export const ROLE_CALLS: readonly string[] = ['role-ask', ASK_WITH_TERMS, 'role-status', 'role-commands', 'role-facts']
