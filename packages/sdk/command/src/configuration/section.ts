/**
 * A section of a configuration file, such as `routes`: how its entries are read, compared, checked and written.
 *
 * `apply` turns each entry of the file, and each object of the cluster, into a `Spec`. Where the two differ, it hands a
 * `Change` to the section twice: first as a dry run, and then, if no change was refused, to write it.
 */
import type { Client, CronJob, Kind, Resource, Role } from '@hivemind/api'
import { canonical, HivemindError } from '@hivemind/base'
import type * as z from 'zod'
import type { Context } from '../context.ts'

/** The fields of an entry, without defaults. Two that mean the same are equal. */
export type Spec = Resource['definition']

/** What was read of a cluster. */
export interface Cluster {
  readonly roles: readonly Role[]
  readonly jobs: readonly CronJob[]
  readonly kinds: readonly Kind[]
  readonly nodes: readonly string[]
  readonly secrets: readonly string[]
  /** By kind. */
  readonly resources: ReadonlyMap<string, readonly Resource[]>
}

/** Something that the cluster has. */
export interface Present {
  readonly key: string
  readonly spec: Spec
  /** It differs after each write. */
  readonly version: number
  /** The source that created it. */
  readonly source?: string | undefined
  /** The application or resource that it belongs to. No file may change it. */
  readonly owner?: string | undefined
  readonly row?: Resource | undefined
}

/** Something that a file wants. */
export interface Entry {
  readonly key: string
  readonly spec: Spec
  readonly place: Place
}

/** Where a file has an entry. `key` is its path, such as `users.ada`. */
export interface Place { readonly file: string, readonly line: number, readonly key: string }

/** A reason to refuse a file. */
export interface Remark extends Place { readonly message: string }

/** Without `wanted` it is a removal, and without `present` a creation. */
export interface Change {
  readonly section: Section
  readonly key: string
  readonly wanted: Entry | undefined
  readonly present: Present | undefined
}

export interface Session {
  readonly context: Context
  readonly client: Client
  readonly cluster: Cluster
  readonly source: string | undefined
  readonly reason: string
  /** Whether changes are only checked. */
  readonly isTrial: boolean
}

export interface Outcome {
  readonly error?: HivemindError
  readonly notes?: readonly string[]
  /** What the entry comes to, if only the cluster knows its defaults. */
  readonly spec?: Spec
}
export type Report = (change: Change, outcome: Outcome) => void

type Send = (change: Change, session: Session) => Promise<Outcome>

export interface Section {
  /** Where the file has it. */
  readonly path: readonly string[]
  readonly noun: string
  /** The kind of the resources that `list` reads. */
  readonly kind?: string
  /** Whether anybody may know its values, so that none is taken for a password. */
  readonly isPublic?: true
  readonly schema: z.ZodType<object>
  /** The usual spelling of a key. @throws {SyntaxError} */
  readonly keyOf: (text: string) => string
  /** @param fields - as `schema` gives them. @throws {SyntaxError} */
  readonly specOf: (fields: Spec, key: string) => Spec
  readonly list: (cluster: Cluster) => readonly Present[]
  /** Fill in what a file may leave to the cluster. */
  readonly complete?: (entries: readonly Entry[], cluster: Cluster) => readonly Entry[]
  /** Entries that contradict each other: the cluster checks each one alone. */
  readonly clashes?: (entries: readonly Entry[]) => readonly Remark[]
  /** The role that checks an entry; `ANY_ROLE` for one of a team that is not known yet. */
  readonly roleOf?: (spec: Spec, cluster: Cluster) => string | undefined
  /** The settings of that role on which its check depends; by default all. */
  readonly dependsOn?: readonly string[]
  /** Whether a trial tells something while that role is not enabled. */
  readonly isTriedWithoutRole?: true
  /** Check or write. A change that is not reported was not begun. */
  readonly perform: (changes: readonly Change[], session: Session, report: Report) => Promise<void>
  /** Wait until what was written works. @returns why it does not */
  readonly settle?: (changes: readonly Change[], session: Session) => Promise<string | null>
}

export interface RoleSection extends Section {
  /** Sections are written and exported in ascending order, so an entry may refer to those of a lower order. */
  readonly order: number
}

/** No role has such a name. */
export const ANY_ROLE = '*'

/** `perform` by one request for each change. A trial goes on after a refusal, so that it finds all. */
export const oneByOne = (send: Send, atOnce = 1): Section['perform'] =>
  async (changes, session, report) => {
    const left = changes.values()
    let hasFailed = false
    await Promise.all(Array.from({ length: atOnce }, async () => {
      for (const change of left) {
        if (hasFailed || session.context.io.stop.aborted) return
        const outcome = await send(change, session).catch(outcomeOf)
        hasFailed ||= outcome.error !== undefined && (!session.isTrial || isPassing(outcome.error))
        report(change, outcome)
      }
    }))
  }

export function outcomeOf (error: unknown): Outcome {
  if (error instanceof HivemindError) return { error }
  throw error
}

/** Whether an error is about the way to the cluster, and says nothing about an entry. */
export const isPassing = ({ code, details }: HivemindError): boolean =>
  details.retry === 'yes' && code !== 'HIVE_ROLE_ELSEWHERE'

export const isSame = (one: unknown, other: unknown): boolean => canonical(one) === canonical(other)

/** The named fields that differ from their defaults, in the order of the names. */
export const pickFields = (fields: Spec, names: readonly string[], defaults: Spec = {}): Spec =>
  Object.fromEntries(names.flatMap(name => {
    const value = fields[name]
    return value === undefined || (name in defaults && isSame(value, defaults[name])) ? [] : [[name, value]]
  }))

/** Entries that have a value which an earlier one has too. */
export function repeated (
  entries: readonly Entry[], valuesOf: (entry: Entry) => readonly string[], message: (earlier: Entry) => string
): readonly Remark[] {
  const first = new Map<string, Entry>()
  return entries.flatMap(entry => {
    const values = valuesOf(entry)
    const earlier = values.map(value => first.get(value)).find(one => one !== undefined)
    for (const value of values) if (!first.has(value)) first.set(value, entry)
    return earlier === undefined ? [] : [{ ...entry.place, message: message(earlier) }]
  })
}

/** Make a `keyOf` for names that must match a pattern. */
export const nameOf = ({ pattern, expected }: { readonly pattern: RegExp, readonly expected: string }) =>
  (text: string): string => {
    if (pattern.test(text)) return text
    throw new SyntaxError(`expected as its name ${expected}`)
  }

/** The key `hivemind` is at the top, which Compose forbids: at the start of a line, or first in the file. */
export const isConfiguration = (text: string): boolean =>
  /^["']?hivemind["']? *:/m.test(text) || /^[\s{]*["']?hivemind["']? *:/.test(text.replace(/^ *#.*/gm, ''))
