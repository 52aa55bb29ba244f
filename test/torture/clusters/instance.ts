/**
 * A web server for `run.ts` that handles some requests at once, each in about 50 ms, and lets the others wait. It
 * prints its port, and then the path of each request that it gets.
 */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'

const [, , cluster = '', slots = '1'] = process.argv

/** When each slot is free. */
const freeAt = Array.from({ length: Number(slots) }, () => 0)

const server = createServer(async (asked, answer) => {
  const { url, headers } = asked
  if (url === '/healthz') return void answer.end()
  console.log(url)
  const first = Math.min(...freeAt)
  const doneAt = Math.max(performance.now(), first) + 25 + 50 * Math.random()
  freeAt[freeAt.indexOf(first)] = doneAt
  const [body] = await Promise.all([text(asked).catch(() => ''), delay(doneAt - performance.now())])
  const balancers = String(headers['cdn-loop']).split(',').length
  answer.end(JSON.stringify({ cluster, url, body, balancers, host: headers.host, client: headers['x-forwarded-for'] }))
}).listen(0, '127.0.0.1', () => console.log((server.address() as AddressInfo).port))
