/**
 * A section of a configuration file, such as `routes`: how its entries are read, compared, checked and written.
 *
 * `apply` turns each entry of the file, and each object of the cluster, into a `Spec`. Where the two differ, it hands a
 * `Change` to the section twice: first as a dry run, and then, if no change was refused, to write it.
 */
import type { Client, CronJob, Kind, Resource, Role } from '@hivemind/api'
import { canonical, type DeclaredImpact, HivemindError } from '@hivemind/base'
import type * as z from 'zod'
import type { Context } from '../context.ts'

/** The fields of an entry without those that have their default, so that equivalent entries are equal. */
export type Spec = Resource['definition']

/** The state of the cluster that a configuration is compared with. */
export interface Cluster {
  readonly roles: readonly Role[]
  readonly jobs: readonly CronJob[]
  readonly kinds: readonly Kind[]
  readonly nodes: readonly string[]
  readonly secrets: readonly string[]
  /** The resources of each kind that a section reads. */
  readonly resources: ReadonlyMap<string, readonly Resource[]>
}

/** An object as the cluster has it now. */
export interface Present {
  readonly key: string
  readonly spec: Spec
  /** Changes with each write, so that `apply` notices when somebody has changed the object since the plan. */
  readonly version: number
  /** The name of the configuration that created the object, which its file gives as `source`. */
  readonly source?: string | undefined
  /** The application or resource that the object belongs to. No file may change an object that has an owner. */
  readonly owner?: string | undefined
  readonly row?: Resource | undefined
}

/** An object as a file describes it. */
export interface Entry {
  readonly key: string
  readonly spec: Spec
  readonly place: Place
}

/** Where a file has an entry. `key` is its path, such as `users.ada`. */
export interface Place {
  readonly file: string
  readonly line: number
  readonly key: string
}

/** A reason to refuse a file. */
export interface Remark extends Place {
  readonly message: string
}

/** A difference between file and cluster: a removal if `wanted` is missing, and a creation if `present` is. */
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
  readonly isDryRun: boolean
}

export interface Outcome {
  readonly error?: HivemindError
  readonly notes?: readonly string[]
  /** What a dry run has found that the change takes away. */
  readonly losses?: readonly DeclaredImpact[]
  /** The unique keys that a dry run has found free, and that the change would take. */
  readonly claims?: readonly string[] | undefined
  /** The entry as the cluster would store it, for sections whose defaults only the cluster knows. */
  readonly spec?: Spec
}
export type Report = (change: Change, outcome: Outcome) => void

type Send = (change: Change, session: Session) => Promise<Outcome>

export interface Section {
  /** The keys under which the file has the section, such as `['resources', 'site']`. */
  readonly path: readonly string[]
  readonly noun: string
  /** The kind of the resources that `list` reads. */
  readonly kind?: string
  /** Set if the section has no confidential values. Otherwise values that look like passwords are hidden. */
  readonly isPublic?: true
  readonly schema: z.ZodType<object>
  /** Normalise the name of an entry. @throws {SyntaxError} */
  readonly keyOf: (text: string) => string
  /** Validate the fields that `schema` has parsed, and drop their defaults. @throws {SyntaxError} */
  readonly specOf: (fields: Spec, key: string) => Spec
  readonly list: (cluster: Cluster) => readonly Present[]
  /** Fill in the fields that a file may omit and whose values depend on the cluster. */
  readonly complete?: (entries: readonly Entry[], cluster: Cluster) => readonly Entry[]
  /** Find entries that contradict each other. A dry run cannot find them, because it sees one entry at a time. */
  readonly clashes?: (entries: readonly Entry[]) => readonly Remark[]
  /** The role that must be enabled to check an entry. */
  readonly roleOf?: (spec: Spec, cluster: Cluster) => string | undefined
  /** The settings of that role on which its check depends; by default all. */
  readonly dependsOn?: readonly string[]
  /** Set if a dry run can find mistakes even before that role is enabled. */
  readonly checksWithoutRole?: true
  /** Check or write the changes, and report the outcome of each. A change that is not reported was not begun. */
  readonly perform: (changes: readonly Change[], session: Session, report: Report) => Promise<void>
  /** Wait until the written changes have taken effect. @returns the reason if they have not, and otherwise null */
  readonly settle?: (changes: readonly Change[], session: Session) => Promise<string | null>
}

export interface RoleSection extends Section {
  /** Sections are written and exported in ascending order, so an entry may refer to those of a lower order. */
  readonly order: number
}

/** What `roleOf` returns for a kind that is not defined yet, and that any new role of a team may bring. */
export const ANY_ROLE = '*'

/**
 * Make a `perform` that sends one request for each change. Writing stops at the first error, while a dry run goes on,
 * so that the user sees all refusals at once.
 */
export const oneByOne =
  (send: Send, concurrency = 1): Section['perform'] =>
  async (changes, session, report) => {
    const left = changes.values()
    let hasFailed = false
    await Promise.all(
      Array.from({ length: concurrency }, async () => {
        for (const change of left) {
          if (hasFailed || session.context.io.stop.aborted) return
          const outcome = await send(change, session).catch(outcomeOf)
          hasFailed ||= outcome.error !== undefined && (!session.isDryRun || isTransient(outcome.error))
          report(change, outcome)
        }
      })
    )
  }

export function outcomeOf(error: unknown): Outcome {
  if (error instanceof HivemindError) return { error }
  throw error
}

/** Whether an error means that the cluster is unavailable, rather than that it refuses an entry. */
export const isTransient = ({ code, details }: HivemindError): boolean =>
  details.retry === 'yes' && code !== 'HIVE_ROLE_ELSEWHERE'

export const isSame = (one: unknown, other: unknown): boolean => canonical(one) === canonical(other)

/** The named fields that differ from their defaults, in the order of the names. */
export const pickFields = (fields: Spec, names: readonly string[], defaults: Spec = {}): Spec =>
  Object.fromEntries(
    names.flatMap(name => {
      const value = fields[name]
      return value === undefined || (name in defaults && isSame(value, defaults[name])) ? [] : [[name, value]]
    })
  )

/** Report each entry that shares a value with an earlier entry. */
export function duplicates(
  entries: readonly Entry[],
  valuesOf: (entry: Entry) => readonly string[],
  message: (earlier: Entry, value: string) => string
): readonly Remark[] {
  const first = new Map<string, Entry>()
  return entries.flatMap(entry => {
    const values = valuesOf(entry)
    const shared = values.find(value => first.has(value)) ?? ''
    const earlier = first.get(shared)
    for (const value of values) if (!first.has(value)) first.set(value, entry)
    return earlier === undefined ? [] : [{ ...entry.place, message: message(earlier, shared) }]
  })
}

/** Make a `keyOf` for names that must match a pattern. */
export const nameOf =
  ({ pattern, expected }: { readonly pattern: RegExp; readonly expected: string }) =>
  (text: string): string => {
    if (pattern.test(text)) return text
    throw new SyntaxError(`expected as its name ${expected}`)
  }

/**
 * Whether a text is a configuration rather than a Compose file. Only a configuration has the top-level key `hivemind`,
 * which stands at the start of a line or first in the file.
 */
export const isConfiguration = (text: string): boolean =>
  /^["']?hivemind["']? *:/m.test(text) || /^[\s{]*["']?hivemind["']? *:/.test(text.replace(/^ *#.*/gm, ''))
