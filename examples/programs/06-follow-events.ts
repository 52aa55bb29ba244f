/**
 * Process each event once and in order, also those that arrive during a pause. Then follow the cluster's own events.
 *
 * Start a lab with `hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock node examples/programs/06-follow-events.ts
 *
 * 06-follow-events.md explains it.
 */
import { connect } from '@hivemind/api'

const client = connect({ addr: process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock' })

/** The result of the work. A real program saves it to disk, together with `start`. */
const shipped: string[] = []
/** Where to continue. Unlike an index, a position is refused if a restore has lost its entry. */
let start: { from: number } | { after: string } = { from: (await client.status()).lastIndex + 1 }

async function processUntil(last: string): Promise<void> {
  for await (const { position = '', outcome, payload } of client.log.follow({ ...start, types: ['parcel.ordered'] })) {
    const { order } = payload as { order: string }
    if (outcome === undefined) shipped.push(order) // It has taken effect.
    start = { after: position }
    if (order === last) return
  }
}

const placeOrder = async (order: string): Promise<void> => {
  await client.log.append({ type: 'parcel.ordered', payload: { order } })
}

await placeOrder('apples')
await processUntil('apples')
console.log(`shipped ${shipped.join(', ')}`)

// Nobody follows the log now, but it keeps these events.
await placeOrder('bread')
await placeOrder('cheese')
await processUntil('cheese')
console.log(`shipped ${shipped.join(', ')}: each once, in order`)

// The log also has the changes of the cluster itself, with their author and reason.
await client.call('resource-create', { body: { kind: 'shelf', name: 'upper', reason: 'the lower one is full' } })
await client.call('key-claim', { body: { key: 'slot-1', holder: 'upper' } })
await client.call('key-release', { params: { key: 'slot-1' }, query: { holder: 'upper' } })
await client.call('resource-remove', { params: { name: 'shelf/upper' } })
for await (const { type, reason } of client.log.follow(start)) {
  if (!/^(resource|key)-/.test(type)) continue
  console.log(`${type}${reason === '' ? '' : `: ${reason}`}`)
  if (type === 'resource-removed') break
}
client.close()
