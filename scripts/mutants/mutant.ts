/**
 * A planted bug as data: an exact text of one source file and its replacement.
 *
 * Pure.
 */

import { folderOfPackage } from '../workspaces.ts'
import type { BugClass } from './bug-classes.ts'

/** The package whose source is mutated. It decides which tests and simulations run. */
const PACKAGES = [
  'raft',
  'kernel',
  'control',
  'wal',
  'agent',
  'api',
  'swim',
  'feed',
  'system',
  'role-certificates',
  'role-deployer',
  'role-dns',
  'role-fleet',
  'role-floating-ip',
  'role-hypervisor',
  'role-nginx',
  'role-notifier',
  'role-ssh-proxy',
  'role' // The SDK comes last, because the names of the shipped roles begin with its own.
] as const
export type PackageName = (typeof PACKAGES)[number]

export interface Mutant {
  /** `<package>-<what is wrong>`; unique. */
  readonly id: string
  /** Classes of bugs (bug-classes.ts) that it is an instance of. */
  readonly rows: readonly [BugClass, ...BugClass[]]
  /** What the mutated code does: a sentence without its full stop. */
  readonly bug: string
  /** Path below the package's `src`. */
  readonly file: string
  /** Occurs exactly once in the file. */
  readonly text: string
  /** The replacement; it must type-check. */
  readonly becomes: string
  /** Name of the test file to try first, if it is not named after the file and does not import it. */
  readonly test?: string
}

/** The change itself, without what `npm run mutants` needs to classify and to find it. */
export type Mutation = Omit<Mutant, 'rows' | 'test'>

/** @throws {Error} when its id does not begin with a package */
export function packageOf({ id }: Mutation): PackageName {
  const found = PACKAGES.find(name => id.startsWith(`${name}-`))
  if (found === undefined) throw new Error(`${id} begins with none of the packages ${PACKAGES.join(', ')}`)
  return found
}

/** Path from the root of the repository. */
export const pathOf = (mutant: Mutation): string => `${folderOfPackage(packageOf(mutant))}/src/${mutant.file}`

/** Number of occurrences without overlaps. */
const occurrences = (whole: string, text: string): number => (text === '' ? 0 : whole.split(text).length - 1)

/** Why a mutant cannot be applied to the source of its file; null when it can. */
export function mismatch({ id, text, becomes, file }: Mutation, source: string): string | null {
  const found = occurrences(source, text)
  if (found !== 1) return `${id}: text found ${found} times in ${file}, expected once`
  return text === becomes ? `${id}: changes nothing` : null
}

/**
 * Return the source with the bug.
 *
 * @throws {Error} when the text does not occur exactly once
 */
export function applyMutant(mutant: Mutation, source: string): string {
  const reason = mismatch(mutant, source)
  if (reason !== null) throw new Error(reason)
  return source.replace(mutant.text, () => mutant.becomes)
}
