/**
 * A process that appends batches of events as fast as an agent takes them, and prints how many were acknowledged.
 * Arguments: the agent's data directory, the seconds to run, and `client` or `http`.
 */
import { Agent, request } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { type AppendResult, connect } from '@hivemind/api'
import { PATHS } from '@hivemind/api/internal'

const BATCH_EVENTS = 500
/** As many as our client has in flight. */
const BATCHES_AT_ONCE = 4
const RETRY_MS = 50

const [dataDirectory = '', seconds, way] = process.argv.slice(2)
const endMs = performance.now() + Number(seconds) * 1_000
const events = Array.from({ length: BATCH_EVENTS }, (_, at) => ({
  type: 'usage.recorded',
  payload: { user: `user-${at}`, bytes: at }
}))
const client = connect({ dataDirectory })
const agent = new Agent({ keepAlive: true })

/** @returns the number of acknowledged events */
async function appendWithClient(): Promise<number> {
  const results = await Promise.allSettled(events.map(event => client.log.append(event)))
  return results.filter(({ status }) => status === 'fulfilled').length
}

/** Without a session, as a script does. @returns the number of acknowledged events */
function appendWithHttp(): Promise<number> {
  const { method, path } = PATHS['log-append']
  const socketPath = join(dataDirectory, 'agent.sock')
  return new Promise((resolve, reject) => {
    request({ agent, socketPath, method, path, headers: { 'content-type': 'application/json' } }, response => {
      json(response).then(answer => {
        const { items = [] } = answer as { readonly items?: readonly AppendResult[] }
        resolve(items.filter(({ type }) => type === 'appended').length)
      }, reject)
    })
      .on('error', reject)
      .end(JSON.stringify({ events }))
  })
}

let acknowledged = 0
await Promise.all(
  Array.from({ length: BATCHES_AT_ONCE }, async () => {
    while (performance.now() < endMs) {
      const count = await (way === 'http' ? appendWithHttp() : appendWithClient())
      acknowledged += count
      if (count === 0) await pause(RETRY_MS)
    }
  })
)
client.close()
agent.destroy()
console.log(acknowledged)
