/** A feed topic: its name, and the schema of the facts that a node publishes on it. Pure. */
import { LIMITS } from '@hivemind/base'
import type * as z from 'zod'

type Facts = Readonly<Record<string, unknown>>

export interface Topic<Read extends object = object, Written = Facts> {
  readonly name: string
  /** Facts come from other nodes, so readers check them. */
  readonly schema: z.ZodType<Read>
  readonly encode: (value: Written) => Facts
}

/** A topic whose facts are the fields of one object. */
export const defineTopic = <Read extends object, Written extends Facts>(
  name: string,
  schema: z.ZodType<Read, Written>
): Topic<Read, Written> => ({ name, schema, encode: value => value })

/** The valid facts on a topic by the id of the member that published them, each with its row. */
export const readFacts = <Read extends object, Row extends { topic: string; origin: string; facts: Facts }>(
  { name, schema }: Topic<Read, never>,
  feeds: readonly Row[]
): ReadonlyMap<string, { readonly row: Row; readonly facts: Read }> =>
  new Map(
    feeds
      .filter(({ topic }) => topic === name)
      .flatMap(row => {
        const { data } = schema.safeParse(row.facts)
        return data === undefined ? [] : [[row.origin, { row, facts: data }]]
      })
  )

/** Whether facts fit into a topic that declares no size of its own. */
export function fitsTopic(facts: Facts): boolean {
  const sizes = Object.values(facts).map(value => Buffer.byteLength(JSON.stringify(value) ?? ''))
  return (
    sizes.length <= LIMITS.feedFactsMax &&
    sizes.every(bytes => bytes <= LIMITS.feedValueBytesMax) &&
    sizes.reduce((sum, bytes) => sum + bytes, Object.keys(facts).join('').length) <= LIMITS.feedBytesMax
  )
}

/**
 * Facts with as much detail as fits into such a topic. If they were refused, other nodes would keep the outdated ones.
 *
 * @param factsWith - makes the facts with a number of items or characters, from `most` down to 1
 */
export function fitToTopic<Made extends Facts>(most: number, factsWith: (count: number) => Made): Made {
  for (let count = most; ; count--) {
    const facts = factsWith(count)
    if (count <= 1 || fitsTopic(facts)) return facts
  }
}

/** Replace the facts of this node on a topic; null withdraws them. */
export const publishFacts = <Written>(
  { publish }: { readonly publish: (topic: string, facts: Facts) => void },
  { name, encode }: Topic<object, Written>,
  value: NoInfer<Written> | null
): void => publish(name, value === null ? {} : encode(value))

/** The members on which a role publishes on a topic, whether or not their facts are known. */
export const publishersOf = <Member extends { readonly publishes?: readonly string[] }>(
  { name }: Pick<Topic, 'name'>,
  members: readonly Member[]
): Member[] => members.filter(({ publishes }) => publishes?.includes(name) === true)
