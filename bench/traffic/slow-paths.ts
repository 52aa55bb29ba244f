/**
 * Times of web requests when one of 200 under the same route takes 60 times as long: with slow paths kept apart, and
 * with `--slow-paths off`, which gets the same requests at the same moments. Limit: the p99 of the others is at most
 * half.
 *
 * Each has four instances that handle one request at a time, and are busy for 70 % of the time. Requests come at random
 * moments, and take 10 ms and 600 ms on average. Needs Debian's nginx with its Lua module. `--seconds 120`,
 * `--load 0.7`, `--balancers 1`, `--seed 1`, `--json`.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { draw, prng } from '@hivemind/base'
import { instanceAt } from '../../packages/roles/nginx/src/routes/instance.ts'
import { Nginx, route } from '../../packages/roles/nginx/test/nginx.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { quantilesOf } from '../measure/quantiles.ts'
import { SlowServer } from './load/slow-servers.ts'
import { agent, measure, paced } from './load/web-load.ts'

const RATIO_MAX = 0.5
const INSTANCES = 4
const FAST_MS = 10
const SLOW_MS = 600
const SLOW_ONE_IN = 200
/** Until the balancers know the slow path. */
const WARM_SECONDS = 30
const SETTINGS = ['apart', 'off'] as const

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '120' },
    load: { type: 'string', default: '0.7' },
    balancers: { type: 'string', default: '1' },
    seed: { type: 'string', default: '1' },
    json: { type: 'boolean', default: false }
  }
})

interface Arrival {
  readonly atMs: number
  readonly path: string
  readonly isSlow: boolean
  readonly via: Nginx
}

/** The last segment of a path is the time that it takes, and an id for the balancer. */
function arrivalsOf(balancers: readonly Nginx[]): readonly Arrival[] {
  const source = { prng: prng(Number(values.seed)) }
  const exponential = (): number => -Math.log((draw(source, 2 ** 31) + 1) / 2 ** 31)
  const gapMs = (FAST_MS + (SLOW_MS - FAST_MS) / SLOW_ONE_IN) / INSTANCES / Number(values.load)
  const arrivals: Arrival[] = []
  for (let atMs = 0; atMs < (WARM_SECONDS + Number(values.seconds)) * 1_000; atMs += gapMs * exponential()) {
    const isSlow = draw(source, SLOW_ONE_IN) === 0
    const ms = (isSlow ? SLOW_MS : FAST_MS) * (0.5 + exponential() / 2)
    const via = balancers[draw(source, balancers.length)] as Nginx
    arrivals.push({ atMs, path: `/${isSlow ? 'reports' : 'items'}/${ms.toFixed(1)}`, isSlow, via })
  }
  return arrivals
}

const balancers = Array.from({ length: Number(values.balancers) }, () => new Nginx())
const servers = SETTINGS.map(() => Array.from({ length: INSTANCES }, () => new SlowServer(1, 1)))
const measured: Array<Promise<{ readonly isSlow: boolean; readonly times: readonly number[] }>> = []
try {
  const pools = Object.fromEntries(
    await Promise.all(
      servers.map(async (pool, at) => [
        `service:${SETTINGS[at]}`,
        await Promise.all(pool.map(async one => instanceAt('127.0.0.1', await one.listen(), 'a')))
      ])
    )
  )
  for (const nginx of balancers) {
    await nginx.start(SETTINGS.map(slowPaths => route(`${slowPaths}.test`, '/', `service:${slowPaths}`, { slowPaths })))
    await nginx.putInstances(pools)
  }
  for await (const { atMs, path, isSlow, via } of paced(arrivalsOf(balancers))) {
    const both = Promise.all(SETTINGS.map(name => measure(join(via.directory, 'web.sock'), `${name}.test`, path)))
    if (atMs >= WARM_SECONDS * 1_000) measured.push(both.then(times => ({ isSlow, times })))
  }
  await Promise.all(measured)
} finally {
  agent.destroy()
  for (const nginx of balancers) await nginx.stop()
  for (const server of servers.flat()) server.close()
}

const all = await Promise.all(measured)
const rows = [false, true].map(isSlow => {
  const of = (at: number) => quantilesOf(all.filter(one => one.isSlow === isSlow).map(({ times }) => times[at] ?? 0))
  const apart = of(0)
  const off = of(1)
  return { requests: isSlow ? 'slow' : 'others', apart, off, p99Ratio: apart.p99Ms / off.p99Ms }
})
const isMet = (rows[0]?.p99Ratio ?? 1) <= RATIO_MAX
process.exitCode = isMet ? 0 : 1
console.log(
  values.json
    ? JSON.stringify(rows)
    : [
        '| requests | number | p50 ms | off | p99 ms | off | ratio |',
        '|---|---|---|---|---|---|---|',
        ...rows.map(
          ({ requests, apart, off, p99Ratio }) =>
            `| ${requests} | ${[apart.count, apart.p50Ms, off.p50Ms, apart.p99Ms, off.p99Ms]
              .map(Math.round)
              .join(' | ')} | ${p99Ratio.toFixed(2)} |`
        ),
        `limit: at a load of ${values.load}, p99 of the others at most ${RATIO_MAX} times; ${isMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
