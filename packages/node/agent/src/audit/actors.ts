/**
 * Actors: the names under which callers appear in log entries and audit records. When a role writes for a caller, the
 * actor names both: `person:ann@b via role:ROLE@a`.
 */
import { userInfo } from 'node:os'

const VIA = ' via '
/** Bytes of the actor of an entry. */
const ACTOR_MAX = 256
/** Longest caller before the name of its node. */
const WHO_MAX = 128

/**
 * Qualify a caller with the authenticated node that it came from. `@` is escaped, so that the name cannot pose as one
 * from another node.
 */
export const authorAt = (who: string, node: string): string =>
  `${who.replace(/[^\x21-\x7e]|@/g, '_').slice(0, WHO_MAX)}@${node}`

/** The two parts of `authorAt`, as the audit log has them. */
export function callerIn(author: string): { readonly actor: string; readonly from: string } {
  const [actor = '', from = ''] = author.split('@')
  return { actor, from }
}

/** The actor of an entry that `writer` writes, for an author or by itself. */
export const actorFor = (author: string | undefined, writer: string): string =>
  author === undefined || author === ''
    ? writer
    : author.replace(/[^\x20-\x7e]/g, '_').slice(0, ACTOR_MAX - VIA.length - writer.length) + VIA + writer

/** The caller at the local TCP listener, who has the rights of the agent's account. No access token has this name. */
export const LOCAL_TCP_ACTOR = 'local:tcp'

/** Whether a caller has the rights of an agent's account, usually root. */
export const isRootActor = (actor: string): boolean => actor.startsWith('account:') || actor === LOCAL_TCP_ACTOR

/** The account of this process as an actor: `account:root`, or `account:1000` for a user ID without a name. */
export function accountActor(): string {
  try {
    return `account:${userInfo().username}`
  } catch {
    return `account:${process.getuid?.() ?? 'unknown'}`
  }
}
