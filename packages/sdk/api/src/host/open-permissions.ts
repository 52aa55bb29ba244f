/**
 * Finds out whether other accounts could replace a program, and so get the rights of the account that runs it.
 *
 * Like StrictModes of sshd, it looks at all directories above. It also follows links, and looks at what does not exist
 * yet: whoever can create it decides what will run.
 */

import { lstatSync, readlinkSync, type Stats } from 'node:fs'
import { join, resolve } from 'node:path'
import { shellWord } from '@hivemind/base'

/** Something that others can change, and the command that prevents it. */
export interface OpenPlace {
  readonly path: string
  readonly remedy: string
}

interface Place {
  readonly path: string
  readonly found: Stats
  readonly next: 'exists' | 'missing' | null
}

const STICKY = 0o1000
const WRITE = { group: 0o020, others: 0o002 } as const
/** As many as Linux follows. */
const LINKS_MAX = 40

/**
 * @param uid - the account that will run it
 * @param sudoUid - the account that became root with sudo, which root trusts anyway
 */
export function openPlaces(
  path: string,
  uid = process.getuid?.() ?? 0,
  sudoUid = process.env['SUDO_UID']
): readonly OpenPlace[] {
  const trusted = [0, uid, ...(uid === 0 && sudoUid !== undefined ? [Number(sudoUid)] : [])]
  return [...placesOn(resolve(path))].flatMap(place => problemOf(place, trusted, uid) ?? [])
}

function problemOf({ path, found, next }: Place, trusted: readonly number[], uid: number): OpenPlace | null {
  if (!trusted.includes(found.uid)) return { path, remedy: `chown -h ${uid} ${shellWord(path)}` }
  if (found.isSymbolicLink()) return null // Its mode has no meaning.
  // A group with the number of the owner is the owner's private group.
  const others = found.mode & (found.gid === found.uid ? WRITE.others : WRITE.group | WRITE.others)
  // In a sticky directory such as /tmp, others can only replace what belongs to them, or create what is missing.
  if (others === 0 || (next === 'exists' && (found.mode & STICKY) !== 0)) return null
  return next === 'missing' && (found.mode & STICKY) !== 0
    ? { path, remedy: `create the missing directories in ${shellWord(path)}` }
    : { path, remedy: `chmod go-w ${shellWord(path)}` }
}

/** All directories and links on the way to a path, and the path itself. */
function* placesOn(path: string, links = 0): Generator<Place> {
  const names = path.split('/').filter(name => name !== '')
  let current = { path: '/', found: lstatSync('/') }
  for (const [index, name] of names.entries()) {
    const below = join(current.path, name)
    const found = inspect(below)
    yield { ...current, next: found === undefined ? 'missing' : 'exists' }
    if (found === undefined || found === 'closed') return
    current = { path: below, found }
    if (!found.isSymbolicLink()) continue
    yield { ...current, next: 'exists' }
    const target = join(resolve(below, '..', readlinkSync(below)), ...names.slice(index + 1))
    if (links < LINKS_MAX) yield* placesOn(target, links + 1)
    return
  }
  yield { ...current, next: null }
}

/** `lstat`, with `closed` for a path that this account may not inspect, and undefined for a missing one. */
function inspect(path: string): Stats | 'closed' | undefined {
  try {
    return lstatSync(path, { throwIfNoEntry: false })
  } catch {
    return 'closed'
  }
}
