/**
 * Append three events, and follow the log to read them.
 *
 * Start a lab with `hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock node examples/programs/01-append-and-follow.ts
 */
import { connect } from '@hivemind/api'

const client = connect({ addr: process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock' })

// Wait for each event before the next one, so that their order is fixed. Simultaneous calls share one request.
const written: number[] = []
for (const city of ['Amsterdam', 'Berlin', 'Casablanca']) {
  const { index } = await client.log.append({ type: 'example.visited', payload: { city } })
  written.push(index)
}
const [first = 1, , last = 1] = written
console.log(`appended ${written.length} events in order: ${first < last}`)

// Events arrive in the order of the log, also across restarts of the agent.
for await (const event of client.log.follow({ from: first })) {
  if (event.type === 'example.visited') console.log(`followed ${event.type} ${JSON.stringify(event.payload)}`)
  if (event.index >= last) break
}

// A stale read asks only this agent, so it also works without a quorum.
const { items } = await client.log.read({ from: first, limit: 10, consistency: 'stale' })
console.log(`a stale read has all three: ${items.filter(event => event.type === 'example.visited').length === 3}`)

const { leader, degraded } = await client.status()
console.log(`the cluster has a leader and a quorum: ${leader !== null && !degraded}`)
client.close()
