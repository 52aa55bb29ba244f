/**
 * How exact a rate limit is that three balancers share: what they admit, as a part of the limit, when clients send
 * three times as much to all of them, and when all clients use one. Limits: from 0.97 to 1.03.
 *
 * Starts three agents with the role `nginx`. `--rate 100`, `--seconds 30`, `--json`.
 */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Site, until } from '../../test/rig/index.ts'
import { askStatus, type Balancer, startBalancers, stopBalancers } from '../../test/rig/steps/balancers.ts'
import { loadAverageText } from '../measure/comparison.ts'

const ERROR_MAX = 0.03
/** Requests are sent at this part of the limit. */
const DEMAND = 3
/** Until the buckets are empty, and what several balancers admitted at once is made up for. */
const WARM_SECONDS = 5

const { values } = parseArgs({
  options: {
    rate: { type: 'string', default: '100' },
    seconds: { type: 'string', default: '30' },
    json: { type: 'boolean', default: false }
  }
})
const rate = Number(values.rate)
const seconds = Number(values.seconds)

interface Row {
  readonly clients: string
  readonly sent: number
  /** Admitted requests as a part of the limit: in all, and in the second with the fewest and the most. */
  readonly admitted: number
  readonly least: number
  readonly most: number
}

async function measure(clients: string, balancers: readonly Balancer[], name: string): Promise<Row> {
  const perSecond = Array.from({ length: seconds }, () => 0)
  const startedAt = performance.now() + WARM_SECONDS * 1_000
  const requests: Array<Promise<void>> = []
  for (let at = 0; performance.now() < startedAt + seconds * 1_000; at++) {
    const balancer = balancers[at % balancers.length] as Balancer
    requests.push(
      askStatus(balancer, name).then(status => {
        const second = Math.floor((performance.now() - startedAt) / 1_000)
        if (status === 200 && second >= 0 && second < seconds) perSecond[second] = (perSecond[second] ?? 0) + 1
      })
    )
    const waitMs = startedAt - WARM_SECONDS * 1_000 + ((at + 1) * 1_000) / rate / DEMAND - performance.now()
    if (waitMs > 0) await delay(waitMs)
  }
  await Promise.all(requests)
  const total = perSecond.reduce((one, other) => one + other, 0)
  return {
    clients,
    sent: requests.length,
    admitted: total / seconds / rate,
    least: Math.min(...perSecond) / rate,
    most: Math.max(...perSecond) / rate
  }
}

const site = new Site()
const server = createServer((_, answer) => answer.end('here'))
try {
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const balancers = await startBalancers(site, 3)
  const to = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const rows: Row[] = []
  for (const [clients, used] of [
    ['all three', balancers],
    ['one', balancers.slice(0, 1)]
  ] as const) {
    const name = `${clients.replace(' ', '-')}.test`
    await site.a.run('route add', name, '--to', to, '--rate', `${rate}/s`)
    for (const balancer of balancers)
      await until(`the route on ${balancer.agent.name}`, async () => (await askStatus(balancer, name)) === 200)
    rows.push(await measure(clients, used, name))
  }
  if (rows.some(({ admitted }) => Math.abs(admitted - 1) > ERROR_MAX)) process.exitCode = 1
  console.log(
    values.json
      ? JSON.stringify(rows)
      : [
          '| balancers that clients use | requests | admitted / limit | in the worst seconds |',
          '|---|---|---|---|',
          ...rows.map(
            ({ clients, sent, admitted, least, most }) =>
              `| ${clients} | ${sent} | ${admitted.toFixed(3)} | ${least.toFixed(2)} to ${most.toFixed(2)} |`
          ),
          loadAverageText()
        ].join('\n')
  )
} finally {
  server.close().closeAllConnections()
  await stopBalancers(site)
}
