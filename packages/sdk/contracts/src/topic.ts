/** A feed topic: its name, and the schema of the facts that a node publishes on it. Pure. */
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
