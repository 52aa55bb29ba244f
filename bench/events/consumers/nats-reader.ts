/** A program that reads from a durable pull consumer of NATS. Its arguments are a server, a stream and a `Reading`. */
import { jetstream } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'
import { BATCH_EVENTS } from './event-store.ts'
import { Meter, type Order, order, type Reading } from './meter.ts'

const [servers, stream, json] = process.argv.slice(2)
if (servers === undefined || stream === undefined || json === undefined) throw new Error('expected three arguments')
const reading = JSON.parse(json) as Reading
const meter = new Meter(reading)
const consumer = await jetstream(await connect({ servers, reconnect: false })).consumers.get(stream, reading.name)
let batch: Array<{ readonly payload: Order }> = []

// The client pulls again when half of its messages have come, so it reads one batch ahead, as the agent does.
await consumer.consume({
  max_messages: 2 * BATCH_EVENTS,
  threshold_messages: BATCH_EVENTS,
  callback(message) {
    const payload = order.parse(message.json())
    batch.push({ payload })
    if (reading.topic === 'backlog' && batch.length < BATCH_EVENTS) return
    meter.take(batch)
    batch = []
    message.ack()
  }
})
process.send?.('ready')
