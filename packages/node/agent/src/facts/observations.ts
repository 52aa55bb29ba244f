/**
 * Observations: what the roles of a node see of resources, published as facts of that node, and how others read them.
 *
 * The log holds the desired state of a resource. Its observed state changes often, has no history, and can be seen only
 * beside it, so it travels by feed. It is withdrawn when the role that reported it stops.
 */
import { LIMITS, parseBoundedJson } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import type { Publication, StoredContents } from '@hivemind/feed'
import { OBSERVATION_PREFIX, observationKey } from '@hivemind/kernel'

export interface Observation {
  readonly role: string
  readonly resource: string
  /** When the value was first seen, by the clock of that node. */
  readonly at: number
  readonly value: unknown
}

interface Published {
  readonly text: string
  readonly at: number
}

/** The last time that a Date can hold (ECMA-262, time range). */
const DATE_MS_MAX = 8.64e15

/** Keep observations of existing resources whose kinds the role declared, and that of its own node. */
export const declaredObservations = (
  { resources }: Pick<Control, 'resources'>,
  observes: readonly string[],
  seen: Readonly<Record<string, unknown>>,
  self: string
): Readonly<Record<string, unknown>> =>
  Object.fromEntries(
    Object.entries(seen).filter(([id]) => {
      const kind = resources.get(id)?.kind
      return id === self || (kind !== undefined && (observes.includes(kind) || observes.includes('*')))
    })
  )

export class ObservationFeed {
  readonly #publish: (facts: readonly Publication[]) => void
  readonly #published = new Map<string, ReadonlyMap<string, Published>>()

  constructor(publish: (facts: readonly Publication[]) => void) {
    this.#publish = publish
  }

  /**
   * Replace the observations of a role. An unchanged value keeps its time and is not sent again.
   *
   * @returns which limit they exceed, and then nothing changes; null when they were published
   */
  publish(role: string, seen: Readonly<Record<string, unknown>>, nowMs: number): string | null {
    const before = this.#published.get(role) ?? new Map<string, Published>()
    const now = new Map(
      Object.entries(seen).map(([resource, value]): readonly [string, Published] => {
        const text = JSON.stringify(value) ?? 'null'
        const known = before.get(resource)
        return [resource, known?.text === text ? known : { text, at: nowMs }]
      })
    )
    const all = [...[...this.#published].filter(([name]) => name !== role).map(([, one]) => one), now]
    const problem = limitProblem(all)
    if (problem !== null) return problem
    const removed = [...before.keys()].filter(resource => !now.has(resource))
    const changed = [...now].filter(([resource, one]) => before.get(resource) !== one)
    if (now.size === 0) this.#published.delete(role)
    else this.#published.set(role, now)
    if (removed.length + changed.length === 0) return null
    this.#publish([
      ...removed.map(resource => ({ key: observationKey(role, resource), value: null })),
      ...changed.map(([resource, { text, at }]) => ({
        key: observationKey(role, resource),
        value: new Uint8Array(Buffer.from(`{"at":${at},"value":${text}}`))
      }))
    ])
    return null
  }
}

/** The roles of a node share these limits, since its facts and its processes use the same feed. */
function limitProblem(all: ReadonlyArray<ReadonlyMap<string, Published>>): string | null {
  const { observationsMax, observationsBytesMax } = LIMITS
  const count = all.reduce((sum, { size }) => sum + size, 0)
  if (count > observationsMax)
    return `the roles of this node would observe ${count} resources, at most ${observationsMax} are allowed`
  const bytes = all.flatMap(one => [...one.values()]).reduce((sum, { text }) => sum + Buffer.byteLength(text), 0)
  return bytes <= observationsBytesMax
    ? null
    : `this node's observations would total ${bytes} bytes, at most ${observationsBytesMax} are allowed`
}

/** Read observations from the facts of a node; unreadable ones are left out. */
export function readObservations(facts: ReadonlyMap<string, Uint8Array>): readonly Observation[] {
  const found: Observation[] = []
  for (const [key, bytes] of facts) {
    const [, role, resource] = key.startsWith(OBSERVATION_PREFIX) ? key.split('/') : []
    if (role === undefined || resource === undefined) continue
    try {
      const { at, value } = parseBoundedJson(Buffer.from(bytes).toString('utf8')) as Pick<Observation, 'at' | 'value'>
      if (!Number.isSafeInteger(at) || at < 0 || at > DATE_MS_MAX || value === undefined) continue
      const id = resource.replace(/:([a-z])/g, (_, letter: string) => letter.toUpperCase())
      found.push({ role, resource: id, at, value })
    } catch {
      /* Another release may use another form. */
    }
  }
  return found
}

/** Parse the facts of a topic as JSON, the only form that roles read. Facts in another form are left out. */
export function parseFacts(facts: StoredContents['contents']['facts']): Record<string, unknown> {
  const parsed: Array<[string, unknown]> = []
  for (const { key, value } of facts) {
    if (value === null) continue
    try {
      parsed.push([key, parseBoundedJson(Buffer.from(value).toString('utf8'))])
    } catch {
      /* Another release may use another form. */
    }
  }
  return Object.fromEntries(parsed)
}
