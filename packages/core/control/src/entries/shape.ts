/**
 * Validation of external data: small checks that combine to the shape of a record.
 *
 * Pure. Texts are measured in bytes of UTF-8 and must be well-formed: half a surrogate pair would change when it is
 * stored, and with it the hash of the state.
 */
import { LIMITS, NAMES, type NameForm } from '@hivemind/base'

export interface Check<Value = unknown> {
  readonly holds: (value: unknown) => boolean
  /** The end of a sentence that starts with `expected`. */
  readonly expected: string
  /** Never set. It tells the compiler the type of the values that pass. */
  readonly passes?: Value
}
/** Checks by field. A nested record is a nested shape, so that an error names the inner field. */
export interface Shape {
  readonly [field: string]: Check | Shape
}

export type ValueOf<Wanted> = Wanted extends Check<infer Value> ? Value : RecordOf<Wanted>
/** A field whose check accepts `undefined` may be absent. */
type RecordOf<Fields> = {
  readonly [Name in keyof Fields as undefined extends ValueOf<Fields[Name]> ? never : Name]: ValueOf<Fields[Name]>
} & { readonly [Name in keyof Fields]?: ValueOf<Fields[Name]> }

/** A field that fails its check, with its path, such as `claim.name`. */
export interface Wrong {
  readonly field: string
  readonly found: unknown
  readonly expected: string
}

export const check = <Value = unknown>(expected: string, holds: Check['holds']): Check<Value> => ({ holds, expected })

export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/** Bytes of a text in UTF-8. */
export function utf8Bytes(text: string): number {
  let bytes = text.length
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at)
    if (unit >= 0xd800 && unit < 0xe000)
      bytes += 1 // Two units, four bytes.
    else if (unit >= 0x800) bytes += 2
    else if (unit >= 0x80) bytes += 1
  }
  return bytes
}

export const text = (form: RegExp, expected: string): Check<string> =>
  check(expected, value => typeof value === 'string' && form.test(value))
export const bounded = (bytesMax: number): Check =>
  check(
    `text of at most ${bytesMax} bytes`,
    value =>
      value === '' ||
      (typeof value === 'string' &&
        value.length <= bytesMax &&
        (value.length * 3 <= bytesMax || utf8Bytes(value) <= bytesMax) &&
        value.isWellFormed())
  )
export const whole = (least: number, most: number = Number.MAX_SAFE_INTEGER): Check<number> =>
  check(
    `a whole number ${most === Number.MAX_SAFE_INTEGER ? `from ${least}` : `from ${least} to ${most}`}`,
    value => Number.isSafeInteger(value) && (value as number) >= least && (value as number) <= most
  )
export const exactly = <const Value>(wanted: Value): Check<Value> => check(String(wanted), value => value === wanted)
export const flag = check<boolean>('true or false', value => typeof value === 'boolean')
export const present = check('a value', value => value !== undefined)
export const oneOf = <const Word extends string>(...words: readonly Word[]): Check<Word> =>
  check(words.join(' or '), value => words.includes(value as Word))
export const either = <Checks extends readonly Check[]>(...checks: Checks): Check<ValueOf<Checks[number]>> =>
  check(checks.map(one => one.expected).join(', or '), value => checks.some(one => one.holds(value)))
export const optional = <Value>(one: Check<Value>): Check<Value | undefined> => either(exactly(undefined), one)
export const nullable = <Value>(one: Check<Value>): Check<Value | null> => either(exactly(null), one)
export const string = check<string>('a text', value => typeof value === 'string')
export const number = check<number>('a number', Number.isFinite)
/** These two take the type on trust. */
export const anything = <Value>(): Check<Value> => check('anything', () => true)
export const object = <Value extends object>(): Check<Value> => check('an object', isObject)
/** A list. `Array.from` fills holes, which `every` would skip. */
export const listOf = <Item>(
  one: Check<Item>,
  most: number = Number.MAX_SAFE_INTEGER,
  least = 0
): Check<readonly Item[]> =>
  check(
    `${countOf(least, most)}, each ${one.expected}`,
    value => Array.isArray(value) && value.length >= least && value.length <= most && Array.from(value).every(one.holds)
  )
function countOf(least: number, most: number): string {
  if (most === Number.MAX_SAFE_INTEGER) return 'a list'
  return least === 0 ? `at most ${most}` : `${least} to ${most}`
}

export const shaped = (shape: Shape, expected: string): Check =>
  check(expected, value => isObject(value) && wrongField(shape, value) === null)
/** As `shaped`, with the type that follows from the fields. */
export const record = <Fields extends Shape>(fields: Fields): Check<RecordOf<Fields>> =>
  check('an object with valid fields', shaped(fields, '').holds)

const isCheck = (one: Check | Shape): one is Check => typeof one['holds'] === 'function'

type Field = readonly [name: string, wanted: Check | Shape]
/** Shapes are constants, and used for every entry. */
const known = new WeakMap<Shape, readonly Field[]>()

function fieldsOf(shape: Shape): readonly Field[] {
  const before = known.get(shape)
  if (before !== undefined) return before
  const fields = Object.entries(shape)
  known.set(shape, fields)
  return fields
}

/** The first field that fails its check; null when all pass. */
export function wrongField(shape: Shape, record: Record<string, unknown>): Wrong | null {
  const fields = fieldsOf(shape)
  for (let at = 0; at < fields.length; at++) {
    const [field, wanted] = fields[at] as Field
    const found = record[field]
    if (isCheck(wanted)) {
      if (!wanted.holds(found)) return { field, found, expected: wanted.expected }
    } else if (isObject(found)) {
      const inner = wrongField(wanted, found)
      if (inner !== null) return { ...inner, field: `${field}.${inner.field}` }
    } else return { field, found, expected: 'an object' }
  }
  return null
}

/** A text in one of the forms of names. */
export const named = ({ pattern, expected }: NameForm): Check => text(pattern, expected)

export const id = text(/^[A-Za-z0-9]{1,128}$/, '1 to 128 letters and digits')
export const clusterId = text(/^[A-Za-z0-9-]{1,64}$/, '1 to 64 letters, digits and dashes')
export const clusterName = named(NAMES.cluster)
export const label = named(NAMES.label)
/** Ids that we generate: tokens, requests. */
export const identifier = named(NAMES.identifier)
/** The id of a member or a resource. */
export const reference = text(/^[A-Za-z0-9._-]{1,128}$/, '1 to 128 letters, digits, dots, dashes and underscores')
export const sha256 = text(/^[0-9a-f]{64}$/, '64 lower-case hexadecimal digits')
export const code = text(/^HIVE_[A-Z0-9_]{1,59}$/, 'HIVE_ and up to 59 capitals, digits and underscores')
export const role = bounded(LIMITS.nameBytesMax)
export const reason = bounded(LIMITS.reasonBytesMax)
export const actor = bounded(256)
/** The time range of a Date (ECMA-262); a later one could not be shown. */
export const wall = whole(0, 8.64e15)

const HOST_PORT = /^(?:[A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+(?:%[A-Za-z0-9._-]+)?\]):(\d{1,5})$/
const MULTIADDR = /^(?:\/[\x21-\x2e\x30-\x7e]+)+$/

/** Also a multiaddr of libp2p, for what `host:port` cannot express. */
const address = check(`host:port of at most ${LIMITS.addressBytesMax} bytes`, value => {
  if (typeof value !== 'string' || value.length > LIMITS.addressBytesMax) return false
  const port = HOST_PORT.exec(value)?.[1]
  return port === undefined ? MULTIADDR.test(value) : Number(port) <= 65_535
})

/** True or absent. */
export const marked = either(
  check('nothing', value => value === undefined),
  exactly(true)
)
/** Only there during joint consensus. */
export const outgoing = either(
  check('nothing', value => value === undefined),
  listOf(id, LIMITS.votersMax, 1)
)

export const addresses = listOf(address, LIMITS.addressesMax)
export const version = bounded(64)
export const claim: Shape = { id, name: label, addresses, version }
/** Ed25519; simulations use shorter ones. */
export const signature = text(/^(?:[0-9a-f]{2}){1,64}$/, 'at most 128 lower-case hexadecimal digits')
/** Observers of one member: all others, in a small cluster. */
export const ACCUSERS_MAX = 16
export const accusers = listOf(
  shaped(
    { id, missed: whole(0), denied: whole(0), silentTicks: whole(0), connected: flag },
    'an observer and its evidence'
  ),
  ACCUSERS_MAX,
  1
)
export const proof = either(
  exactly(null),
  shaped({ id: identifier, secretHash: sha256 }, "a token's id and secret hash")
)
