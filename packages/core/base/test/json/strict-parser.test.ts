/** `parseJson` accepts what `JSON.parse` does, except what that would change. */
import * as fc from 'fast-check'
import t from 'tap'
import { parseJson } from '../../src/index.ts'
import { jsonProblem } from '../../src/json/strict-parser.ts'

const LOST = 'which a JSON number cannot keep exactly; write it as text, in quotes'

t.test('what would change is an error with its path and position', async t => {
  for (const [text, message] of [
    ['{"id":1234567890123456789}', `id is 1234567890123456789, ${LOST} (line 1 column 7)`],
    ['[1,\n {"a":{"b":[0, 1e400]}}]', `[1].a.b[1] is 1e400, ${LOST} (line 2 column 16)`],
    ['-9007199254740993', `the value is -9007199254740993, ${LOST} (line 1 column 1)`],
    ['{"price":12345678901234567.89}', `price is 12345678901234567.89, ${LOST} (line 1 column 10)`],
    ['{"a":1e-400}', `a is 1e-400, ${LOST} (line 1 column 6)`],
    ['{"a":1,"b":{"a":2,"\\u0061":3}}', 'b.a is there twice (line 1 column 19)'],
    ['{"a":1,}', 'expected a key in double quotes, found "}" (line 1 column 8)'],
    ["{'a':1}", 'expected a key in double quotes, found "\'a\':1}" (line 1 column 2)'],
    ['{"a":NaN}', 'expected a JSON value, found "NaN}" (line 1 column 6)'],
    ['{"a":01}', 'expected a JSON value, found "01}" (line 1 column 6)'],
    ['[1 2]', 'expected "," or "]", found "2]" (line 1 column 4)'],
    ['{"a" 1}', 'expected ":", found "1}" (line 1 column 6)'],
    ['["a\nb"]', 'expected a valid character or escape in a string, found "\\nb\\"]" (line 1 column 4)'],
    ['["a', 'expected a closing quote, found the end (line 1 column 4)'],
    ['{} x', 'expected the end of the JSON text, found "x" (line 1 column 4)'],
    ['', 'expected a JSON value, found the end (line 1 column 1)']
  ] as const)
    t.throws(() => parseJson(text), { name: 'SyntaxError', message }, text.slice(0, 40))
  t.throws(() => parseJson('['.repeat(1_000_000)), { message: /nested deeper than 1000 levels/ })
})

t.test('numbers keep their value', async t => {
  for (const text of [
    '0',
    '-0',
    '1.50',
    '9007199254740993000',
    '1e20',
    '1E+2',
    '100000000000000000000000',
    '0.1000',
    '1734989734000000000',
    '0.10000000000000001',
    '0.10000000000000000555',
    '1152921504606847000',
    '4.9E-324',
    '1.7976931348623157e308',
    '-0.0'
  ])
    t.equal(parseJson(`${text} `), Number(text), text)
})

t.test('any value is the same after it was written and parsed', async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), fc.constantFrom(undefined, 2, '\t'), (value, indent) => {
      const text = JSON.stringify(value, null, indent)
      return JSON.stringify(parseJson(`\ufeff${text}\r\n`)) === JSON.stringify(value) && jsonProblem(text) === null
    }),
    { seed: 1, numRuns: 500 }
  )
})

t.test('a text is rejected if and only if JSON.parse rejects it or loses something', async () => {
  const piece = fc.constantFrom(
    '{',
    '}',
    '[',
    ']',
    ',',
    ':',
    '"a"',
    '"b":',
    '"',
    '\\',
    '\\u00',
    ' ',
    '1',
    '-',
    '.5',
    'e3',
    'true',
    'null',
    '\n',
    '12345678901234567',
    'x'
  )
  const text = fc.oneof(
    fc.array(piece, { maxLength: 12 }).map(parts => parts.join('')),
    fc.tuple(fc.json(), fc.nat(200), piece).map(([json, at, part]) => json.slice(0, at) + part + json.slice(at + 1))
  )
  await fc.assert(
    fc.property(text, json => {
      const problem = jsonProblem(json)
      const isLoss = problem !== null && / is there twice | cannot keep exactly;/.test(problem)
      return isValid(json) === (problem === null || (isLoss && isValid(json)))
    }),
    { seed: 1, numRuns: Number(process.env['RUNS'] ?? 2_000) }
  )
})

function isValid(json: string): boolean {
  try {
    JSON.parse(json)
    return true
  } catch {
    return false
  }
}
