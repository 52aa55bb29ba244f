/** Rows whose payloads stay text, for the previews of large events. Uses a real log. */
import { epoch, index, term } from '@hivemind/base'
import { encodeEnvelope } from '@hivemind/wire'
import t from 'tap'
import { RowReader } from '../../src/history/row-reader.ts'
import { append, eventEnvelope, newWal } from '../fixtures/disk.ts'

t.test('a row with its payload as text differs in nothing else, and is not handed to later readers', async t => {
  const wal = await newWal(t)
  const payload = { rows: [{ id: 1 }, { id: 2 }] }
  const envelopes = [
    { ...eventEnvelope('sold'), body: { event: 'sold', payload } },
    { ...eventEnvelope('sold'), type: 'key-released', body: { key: 'a' } }
  ]
  await append(
    wal,
    envelopes.map((one, at) => ({ index: index(at + 1), term: term(1), kind: 'command', payload: encodeEnvelope(one) }))
  )
  const reader = new RowReader(
    wal,
    () => index(2),
    () => [{ index: index(1), epoch: epoch(1) }] as never
  )
  const split = await reader.read(index(1), 2, { keepsPayloadText: true })
  const [event, other] = await reader.read(index(1), 2)
  t.strictSame(event?.envelope, envelopes[0])
  t.strictSame(split, [
    {
      ...event,
      envelope: { ...envelopes[0], body: { event: 'sold', payload: null } },
      payloadJson: JSON.stringify(payload)
    },
    { ...other, payloadJson: undefined }
  ])
})
