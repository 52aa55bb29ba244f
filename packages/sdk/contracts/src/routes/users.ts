/** The users of a route with a password, as lines `NAME:HASH` in the format of `htpasswd`. Pure. */
import { ACCEPTABLE_HASHES, type HashCost, hashCost } from './hash-cost.ts'

/** The deployer copies the users of a Compose file to secrets with this prefix, which balancers may read. */
export const APPLICATION_USERS_PREFIX = 'hivemind-deployer.users-'

/** On a route whose Compose file has `auth`: the secret with those users. The deployer would put them back. */
export const FILED_USERS_TAG = 'hivemind-users'

/** bcrypt, MD5 of Apache and of crypt(3), SHA-256 and SHA-512 of crypt(3), yescrypt, and SHA-1. */
const HASH = /^(\$(2[aby]|apr1|1|5|6|y)\$[\w./$=]{20,200}|\{S?SHA\}[\w+/=]{28,200})$/

/** @returns the lines as nginx reads them @throws {SyntaxError} with the number of a line, never with its text */
export function parseUsers(text: string): string {
  const users = text
    .replace(/^\uFEFF/, '')
    .split(/\r\n?|\n/)
    .flatMap((raw, index) => {
      const line = raw.trim()
      if (line === '' || line.startsWith('#')) return []
      const [name = '', hash = ''] = line.split(':')
      if (name === '' || /\p{Cc}/u.test(name) || !HASH.test(hash))
        throw new SyntaxError(
          `line ${index + 1}: expected NAME:HASH, as "htpasswd -nB NAME" writes it, not a plain password`
        )
      return [`${name}:${hash}\n`]
    })
  if (users.length === 0) throw new SyntaxError('it has no users; expected lines as "htpasswd -nB NAME" writes them')
  return users.join('')
}

export interface RouteUser {
  readonly name: string
  readonly hash: string
  readonly cost: HashCost
}

/** @param lines - as `parseUsers` returns them */
export const listUsers = (lines: string): readonly RouteUser[] =>
  lines
    .split('\n')
    .filter(line => line !== '')
    .map(line => {
      const [name = '', hash = ''] = line.split(':')
      return { name, hash, cost: hashCost(hash) }
    })

/**
 * Why new users are refused; null if they are not. The text has no name, because its reader may not know the secret.
 *
 * @param stored - the users that are in use already, whose hashes may stay
 */
export function hashCostRefusal(users: readonly RouteUser[], stored: readonly RouteUser[] = []): string | null {
  const known = new Set(stored.map(({ hash }) => hash))
  const index = users.findIndex(({ hash, cost }) => cost !== 'acceptable' && !known.has(hash))
  if (index === -1) return null
  return (
    `the hash of user number ${index + 1} is so costly that logins would delay all sites; ` +
    `expected ${ACCEPTABLE_HASHES}; make another with "htpasswd -nB NAME"`
  )
}
