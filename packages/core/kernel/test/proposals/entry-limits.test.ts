/** A member may propose anything that fits into a frame, so the leader must survive what its encoder refuses. */
import { HivemindError } from '@hivemind/base'
import type { Envelope } from '@hivemind/control'
import t from 'tap'
import { errorLike } from '../fixtures/cluster.ts'
import { events, Writers } from '../fixtures/writers.ts'

t.test('a draft that fits into no entry is refused, and the others of its request are written', async t => {
  const cluster = new Writers()
  const { kernel } = cluster.at('a')
  const { encodeEnvelope } = kernel.tools
  Object.assign(kernel, {
    tools: {
      ...kernel.tools,
      encodeEnvelope(envelope: Envelope) {
        if (Object(envelope.body).payload !== 'too large') return encodeEnvelope(envelope)
        throw new HivemindError(errorLike('HIVE_WIRE_TOO_LARGE', 'it has too many bytes'))
      }
    }
  })
  t.equal(cluster.write('m', events(1, 'too large')), 'HIVE_FACT_MALFORMED')
  const id = cluster.send('m', [...events(1, 'too large'), ...events(1)])
  cluster.run(2)
  t.match(cluster.answers.get(id), { results: [{ error: { message: /too many bytes/ } }, { type: 'applied' }] })
  t.equal(kernel.control.eventCount, 1)
})
