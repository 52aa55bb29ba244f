/** Calls carry JSON that the receiver passes on, for example to a role. */
import { test } from 'tap'
import { decodeCall, decodeCallFrame, encodeCall, encodeCallFrame } from '../src/index.ts'

const nested = (levels: number): unknown => JSON.parse(`${'['.repeat(levels)}${']'.repeat(levels)}`)

test('an input or an answer that is nested deeper than the API allows is refused', async t => {
  t.equal(decodeCall(encodeCall({ name: 'role-ask', input: nested(1_010) })).name, 'role-ask')
  t.throws(() => decodeCall(encodeCall({ name: 'role-ask', input: nested(2_000) })), { code: 'HIVE_WIRE_MALFORMED' })
  const frame = encodeCallFrame({ type: 'value', value: nested(2_000) })
  t.throws(() => decodeCallFrame(frame), { code: 'HIVE_WIRE_MALFORMED' })
})
