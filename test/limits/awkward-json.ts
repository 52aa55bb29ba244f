/** JSON texts that programs tend to change or choke on. They are texts, because a literal cannot have `__proto__`. */
import * as fc from 'fast-check'

const KEYS = [
  'constructor',
  'toJSON',
  '__proto__',
  'prototype',
  'hasOwnProperty',
  'toString',
  'valueOf',
  'length',
  'then',
  '',
  '0',
  '-1',
  '\ud83d',
  '\ufeff',
  'é',
  'a'
]
const STRINGS = ['\ud83d', 'a\ude00', '😀', '\u0000', '\u2028', '\ufeff', `\ufeff${'x'.repeat(80)}`, '"\\', '__proto__']
const NUMBERS = ['0', '-0', '-1', '0.1', '1e-7', '4294967296', '-2147483649', '9007199254740991', '1e+21', '5e-324']

/** An object that has so many levels, with its own. */
export const nested = (levels: number): string => `{"a":${'['.repeat(levels - 1)}1${']'.repeat(levels - 1)}}`

const objectOf = (value: fc.Arbitrary<string>): fc.Arbitrary<string> =>
  fc
    .uniqueArray(fc.tuple(fc.constantFrom(...KEYS), value), { maxLength: 3, selector: ([key]) => key })
    .map(fields => `{${fields.map(([key, text]) => `${JSON.stringify(key)}:${text}`).join()}}`)

const { value } = fc.letrec<{ value: string }>(tie => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom('null', 'true', ...NUMBERS, ...STRINGS.map(text => JSON.stringify(text))),
    fc.string({ unit: 'binary' }).map(text => JSON.stringify(text)),
    fc.array(tie('value'), { maxLength: 3 }).map(items => `[${items.join()}]`),
    objectOf(tie('value'))
  )
}))

export const awkwardObject: fc.Arbitrary<string> = fc.oneof(
  { arbitrary: objectOf(value), weight: 9 },
  { arbitrary: fc.constantFrom(7, 8, 9, 20).map(nested), weight: 1 }
)

/** The value as it must come back: `-0` may become `0`. */
export const storedForm = (text: string): unknown => JSON.parse(JSON.stringify(JSON.parse(text)))
