/** Goal: a report has the lines of the role and the causes of an error, and whatever a role logs can be sent. */
import * as fc from 'fast-check'
import t from 'tap'
import { errorReport } from '../../src/failures/error-report.ts'
import { logEntry } from '../../src/failures/log-entry.ts'
import { readFromRole } from '../../src/protocol/messages.ts'
import { locatedMessage, messageOf, sourceLocation } from '../../src/source-location.ts'

function thrownAt(error: Error, ...frames: readonly string[]): Error {
  error.stack = [`${error.name}: ${error.message}`, ...frames.map(frame => `    at ${frame}`)].join('\n')
  return error
}

t.test('a report has the causes, and no frames of Node or the SDK', async t => {
  const refused = thrownAt(new Error('connect ECONNREFUSED'), 'afterConnect (node:net:1637:16)')
  const all = thrownAt(new AggregateError([refused]))
  const error = thrownAt(
    new TypeError('fetch failed', { cause: all }),
    'node:internal/deps/undici/undici:13510:13',
    'async run (file:///opt/my%20role/index.ts:12:5)',
    'async file:///opt/role/node_modules/@hivemind/role/dist/definition/timed-work.js:40:9'
  )
  t.strictSame(errorReport(error).split('\n'), [
    'TypeError: fetch failed',
    '    at async run (/opt/my role/index.ts:12:5)',
    'caused by: AggregateError:',
    'caused by: Error: connect ECONNREFUSED'
  ])
  t.equal(messageOf(all), 'connect ECONNREFUSED')
})

t.test('a frame from a source map may have spaces and parentheses in its path', async t => {
  const place = '/opt/my role (2)/index.ts:12'
  for (const frame of [`async run (${place}:5)`, `${place}:5`, `async ${place}:5`, `GET /a b (${place}:5)`]) {
    const error = thrownAt(new Error('GET /x failed at db:5432'), frame)
    t.strictSame([errorReport(error), sourceLocation(error)], [error.stack, place])
  }
})

t.test("a message names the author's file, and not the node's copy of it", async t => {
  const copy = `file:///var/lib/hivemind/role-code/${'d4'.repeat(32)}/src/store.ts:18:40`
  t.equal(locatedMessage(thrownAt(new Error('no'), `apply (${copy})`)), 'no (src/store.ts:18)')
})

t.test('a deep stack of a library leaves room for the line of the role', async t => {
  const library = Array.from({ length: 25 }, (_, at) => `query (/opt/role/node_modules/pg/client.js:${at}:1)`)
  const lines = errorReport(thrownAt(new Error('no'), ...library, 'book (/opt/role/store.ts:7:3)')).split('\n')
  t.strictSame([lines.length, lines.at(-1)], [10, '    at book (/opt/role/store.ts:7:3)'])
})

t.test('a report leaves out the other properties of an error, and ends at a cycle', async t => {
  const error = Object.assign(thrownAt(new Error('401')), { headers: { authorization: 'Bearer s3cret' } })
  error.cause = error
  t.equal(errorReport(error), 'Error: 401')
})

t.test('of a cause that is no error, a report has only the name, the code and the message', async t => {
  const cause = { code: 401, message: 'denied', password: 's3cret' }
  t.equal(errorReport(thrownAt(new Error('no', { cause }))), "Error: no\ncaused by: { code: 401, message: 'denied' }")
  t.equal(errorReport(['s3cret']), '{}')
})

t.test('an error in a field is logged with its code and stack, and without what its toJSON tells', async t => {
  const toJSON = (): object => ({ headers: { Authorization: 'Bearer s3cret' } })
  const error = Object.assign(thrownAt(new Error('no'), 'run (/opt/role/index.ts:3:1)'), { code: 'EIO', toJSON })
  const told = { message: 'no', code: 'EIO' }
  const stack = 'Error: no\n    at run (/opt/role/index.ts:3:1)'
  t.strictSame(logEntry('x', { error, id: 1n }), { message: 'x', fields: { error: told, id: '1' }, stack })
  t.strictSame(logEntry('x', { tried: [error] }), { message: 'x', fields: { tried: [told] }, stack })
})

t.test('the agent accepts whatever a role logs', async t => {
  const circle: Record<string, unknown> = {}
  circle['self'] = circle
  const long = 'x'.repeat(10_000)
  const value = fc.anything({ withBigInt: true, withNullPrototype: true, withMap: true })
  const error = value.map(cause => new Error(long, { cause }))
  const fields = fc.dictionary(fc.string(), fc.oneof(value, error, fc.constant(circle)))
  await t.resolves(
    fc.assert(
      fc.property(
        fc.constantFrom('x', long),
        fields,
        (text, given) =>
          readFromRole(JSON.parse(JSON.stringify({ type: 'log', level: 'info', ...logEntry(text, given) }))) !== null
      ),
      { seed: 1 }
    )
  )
})
