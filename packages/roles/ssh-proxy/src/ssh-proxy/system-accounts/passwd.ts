/**
 * Accounts of users in passwd(5).
 *
 * Pure. An account is ours only if its uid is in our range and its comment names this node, so that no other account is
 * ever changed.
 */
import { NAMES } from '@hivemind/role'

/** Between the uids of people and the subordinate ones of containers, which Debian gives out from 100,000. */
const UIDS = { first: 70_000, last: 99_999 } as const
/** `nogroup` or `nobody`. */
const GROUP = 65_534

interface Entry {
  readonly line: string
  readonly name: string
  readonly uid: number
  readonly isOurs: boolean
}

function readEntries(passwd: string, comment: string): readonly Entry[] {
  return passwd
    .split('\n')
    .filter(line => line !== '')
    .map(line => {
      const [name = '', , id, , gecos] = line.split(':')
      const uid = Number(id)
      return { line, name, uid, isOurs: gecos === comment && uid >= UIDS.first && uid <= UIDS.last }
    })
}

/** Names of the accounts that this node has created. */
export const ownAccounts = (passwd: string, comment: string): ReadonlySet<string> =>
  new Set(
    readEntries(passwd, comment)
      .filter(({ isOurs }) => isOurs)
      .map(({ name }) => name)
  )

/** The input of `passwd-editor.ts`. Its file is kept, because it also records the last uid that was assigned. */
export interface WantedAccounts {
  readonly names: readonly string[]
  readonly lastUid?: number | undefined
}
export interface EditedAccounts {
  readonly passwd: string
  readonly lastUid: number
}

/**
 * Create and remove our accounts, so that exactly these names exist. They have no password, home or shell. Names that
 * are invalid or belong to another account are left out.
 *
 * @param lastUid - the last assigned uid. Uids are reused late, so that a new user inherits no file or process
 */
export function editAccounts(
  passwd: string,
  comment: string,
  names: readonly string[],
  lastUid: number = UIDS.last
): EditedAccounts {
  const wanted = new Set(names)
  const kept = readEntries(passwd, comment).filter(({ name, isOurs }) => !isOurs || wanted.has(name))
  const uids = new Set(kept.map(({ uid }) => uid))
  for (const { name } of kept) wanted.delete(name)
  const lines = kept.map(({ line }) => line)
  let last = lastUid
  for (const name of wanted) {
    if (!NAMES.account.pattern.test(name)) continue
    const uid = nextUid(last, uids)
    if (uid === null) break
    uids.add(uid)
    lines.push(`${name}:*:${uid}:${GROUP}:${comment}:/nonexistent:/usr/sbin/nologin`)
    last = uid
  }
  return { passwd: `${lines.join('\n')}\n`, lastUid: last }
}

/** The next free uid of our range, from its beginning after the last one; null when all are taken. */
function nextUid(last: number, taken: ReadonlySet<number>): number | null {
  const count = UIDS.last - UIDS.first + 1
  for (let step = 1; step <= count; step++) {
    const uid = UIDS.first + ((last - UIDS.first + step) % count)
    if (!taken.has(uid)) return uid
  }
  return null
}
