/** Goal: `text()` keeps NUL and lone surrogates from the log, and from the consumers of earlier events. */
import t from 'tap'
import * as z from 'zod'
import { Harness } from '../../src/harness.ts'
import { defineEvent, defineKind, defineRole, text } from '../../src/index.ts'
import { readPayload } from '../../src/kinds/text.ts'

const BASE = { name: 'visits', version: '1.0.0', holders: 'one' } as const
const VISITED = defineEvent('visited', { names: z.array(text().max(3)), raw: z.string().optional() })

t.test('the log gets the format together with the bounds', async t => {
  const items = { type: 'string', maxLength: 3, format: 'storable-text' }
  t.strictSame(defineRole({ ...BASE, events: [VISITED] }).manifest.events?.declares[0]?.schema['properties'], {
    names: { type: 'array', items },
    raw: { type: 'string' }
  })
})

t.test('a role that only reads such a field also needs the SDK of 0.1.8', async t => {
  const resources = [defineKind('site', { name: text() })]
  t.equal(defineRole({ ...BASE, consumes: { all: { events: [VISITED], apply() {} } } }).manifest.sdk, '0.1.8')
  t.equal(defineRole({ ...BASE, watches: { resources } }).manifest.sdk, '0.1.8')
})

t.test('the harness refuses a NUL as the cluster does', async t => {
  const cluster = new Harness(defineRole({ ...BASE, events: [VISITED] }))
  t.teardown(() => cluster.stop())
  t.throws(() => cluster.append(VISITED, { names: ['\0'] }), /names\.0: expected text without NUL/)
})

t.test('an earlier event is read with U+FFFD, in its text fields only', async t => {
  const payload = { names: ['a\0\0', '😀', '\ud83d'], raw: '\0' }
  t.strictSame(readPayload(VISITED.schema, payload).data, { names: ['a\uFFFD\uFFFD', '😀', '\uFFFD'], raw: '\0' })
  t.equal(payload.names[0], 'a\0\0')
})

t.test('an event that is wrong in another way stays invalid', async t => {
  t.strictSame(
    readPayload(VISITED.schema, { names: ['abc\0'] }).error?.issues.map(({ code }) => code),
    ['too_big']
  )
})
