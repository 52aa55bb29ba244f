/**
 * The instances of services that this node has published last, with the kernel's boot ID.
 *
 * The first facts of a new agent replace all earlier ones, and its roles need seconds to start. So the agent publishes
 * the saved instances at once: unchanged if only the agent has restarted, and as failing if the machine has booted.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { LIMITS } from '@hivemind/base'
import { replaceFile } from '@hivemind/system'

export type Facts = Readonly<Record<string, unknown>>

export interface Instances {
  /** The facts of `context.serve`. */
  readonly served: Facts
  /** The facts of `context.publish`, by role. */
  readonly published: Readonly<Record<string, Facts>>
}

export const NOT_CHECKED = 'not checked since boot'
const RETRY_MS = 5_000

const mapValues = <From, To>(record: Readonly<Record<string, From>>, map: (value: From) => To): Record<string, To> =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value)]))

const asFailing = (facts: Facts): Facts =>
  mapValues(facts, fact => ({ ...Object(fact), health: 'failing', reason: NOT_CHECKED, since: Date.now() }))

const isRegisteredWithId = (key: string, fact: unknown): boolean =>
  /^service\/[^/]*\//.test(key) && Object(fact).registered === true

/**
 * Merge the facts of all roles. If two have the same key, the first one keeps it, except that a registration with an ID
 * always loses: an operator chooses that ID, and could otherwise displace a replica.
 */
export function mergeFacts({ served, published }: Instances, onLeftOut?: (role: string, key: string) => void): Facts {
  const merged = new Map(Object.entries(served))
  const all = Object.entries(published).flatMap(([role, facts]) =>
    Object.entries(facts).map(([key, fact]) => ({ role, key, fact, yields: isRegisteredWithId(key, fact) }))
  )
  for (const { role, key, fact } of all.sort((one, other) => Number(one.yields) - Number(other.yields))) {
    if (merged.has(key)) onLeftOut?.(role, key)
    else merged.set(key, fact)
  }
  return Object.fromEntries(merged)
}

type Row = readonly [key: string, fact: unknown]

const bytesOf = ([key, fact]: Row): number => key.length + Buffer.byteLength(JSON.stringify(fact))

function withoutReason([key, fact]: Row): Row {
  const { reason, ...rest } = Object(fact)
  return [key, reason === undefined ? fact : rest]
}

/**
 * The merged facts, as far as they fit into the topic. Each role stays within its own limit, but together they may
 * exceed that of the topic, and the feed would then keep the outdated health of all instances. The reasons of failures
 * go first, and then the last instances.
 */
export function fitInstances(facts: Facts, bytesMax: number): Facts {
  const rows: readonly Row[] = Object.entries(facts).slice(0, bytesMax / LIMITS.feedFactBytes)
  if (rows.reduce((sum, row) => sum + bytesOf(row), 0) <= bytesMax) return Object.fromEntries(rows)
  const kept: Row[] = []
  let bytes = 0
  for (const row of rows.map(withoutReason)) {
    bytes += bytesOf(row)
    if (bytes > bytesMax) break
    kept.push(row)
  }
  return Object.fromEntries(kept)
}

export class SavedInstances {
  readonly bootId: string
  readonly #file: string
  #wanted = ''
  #written = ''
  #isWriting = false

  constructor(dataDirectory: string, bootId: string) {
    this.#file = join(dataDirectory, 'roles', '.instances')
    this.bootId = bootId
  }

  /** A missing or damaged file has no instances. */
  read(): Instances {
    try {
      const saved = JSON.parse(readFileSync(this.#file, 'utf8')) as Instances & { readonly bootId: string }
      const restore = (facts: Facts): Facts => (saved.bootId === this.bootId ? { ...facts } : asFailing(facts))
      return { served: restore(saved.served), published: mapValues(saved.published, restore) }
    } catch {
      return { served: {}, published: {} }
    }
  }

  /** All saved facts, as the topic has them. */
  readMerged(): Facts {
    return mergeFacts(this.read())
  }

  /** The file must survive a power cut, so it is flushed, which happens in the background. */
  save(instances: Instances): void {
    this.#wanted = JSON.stringify({ bootId: this.bootId, ...instances })
    if (!this.#isWriting) void this.#write()
  }

  async #write(): Promise<void> {
    this.#isWriting = true
    try {
      while (this.#written !== this.#wanted) {
        const text = this.#wanted
        await replaceFile(this.#file, text)
        this.#written = text
      }
      this.#isWriting = false
    } catch {
      // The monitor reports a disk that is full or failing.
      setTimeout(() => void this.#write(), RETRY_MS).unref()
    }
  }
}
