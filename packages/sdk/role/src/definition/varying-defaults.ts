/**
 * Finds defaults such as `() => randomUUID()` and `() => Date.now()`. The log stores one value as the default of a
 * kind, which every resource would get. A consumer would compute another payload each time that it reads an event.
 *
 * `defineRole` does not refuse them, because a role that an earlier release has enabled must keep running.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import type * as z from 'zod'
import { fieldsOf } from '../kinds/fields.ts'
import type { Role } from './definition.ts'

/** 400 days, an hour, a minute and a second, so that every part of a date changes. */
const LATER_MS = 400 * 86_400_000 + 3_661_000

interface Default {
  readonly path: string
  readonly read: () => unknown
}

/** @returns why a new version of the role is refused; undefined if all its defaults are constant */
export async function varyingDefaultIn({ manifest, typedKinds, typedEvents }: Role): Promise<string | undefined> {
  const kinds = [...(typedKinds ?? [])].filter(([name]) => manifest.kinds.some(({ kind }) => kind === name))
  const defaults = [
    ...kinds.flatMap(([name, { schema }]) => defaultsIn(schema, `kinds: ${name}`)),
    ...[...(typedEvents ?? [])].flatMap(([type, { schema }]) => defaultsIn(schema, `events: ${type}`))
  ]
  if (defaults.length === 0) return undefined
  const first = defaults.map(({ read }) => read())
  await delay(2) // `.default(Date.now)` keeps the real clock.
  const varying = withLaterClock(() => defaults.find(({ read }, at) => !isDeepStrictEqual(read(), first[at])))
  return (
    varying &&
    `${varying.path} has a default that changes from call to call, and the cluster needs a constant ` +
      'one. Make the field required or optional, and set its value when you write it'
  )
}

const defaultsIn = (schema: z.core.$ZodType, name: string): Default[] =>
  fieldsOf(schema, name).flatMap(
    ({
      path,
      schema: {
        _zod: { def }
      }
    }) => (def.type === 'default' || def.type === 'prefault' ? { path, read: () => def.defaultValue } : [])
  )

/** The work is synchronous, so no other code sees that clock. */
function withLaterClock<Result>(work: () => Result): Result {
  const real = Date
  const now = (): number => real.now() + LATER_MS
  globalThis.Date = new Proxy(real, {
    construct: (target, args) => Reflect.construct(target, args.length === 0 ? [now()] : args),
    get: (target, name) => (name === 'now' ? now : Reflect.get(target, name))
  })
  try {
    return work()
  } finally {
    globalThis.Date = real
  }
}
