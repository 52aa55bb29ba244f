/**
 * Times of web requests through the balancer of the role `nginx`, and through `least_conn` of the same nginx, which
 * gets the same requests at the same moments. Limits: p99 at most 0.75 times that of `least_conn` if nodes handle one
 * request at a time, and 0.85 times if they handle eight; median at most 1.1 times.
 *
 * Each has four nodes, of speeds 1.5, 1, 1 and 0.5. Needs Debian's nginx with its Lua module. `--seconds 70`,
 * `--seed 1`, `--json`. `--before COMMIT` also runs this bench of an earlier release, at the same time.
 *
 * Nodes are busy for 60 % of the time, and one request of 200 takes 60 times as long as most. They only wait, so they
 * need no CPU time.
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { parseArgs } from 'node:util'
import { draw, prng } from '@hivemind/base'
import { FILES } from '../../packages/roles/nginx/src/files.ts'
import { instanceAt } from '../../packages/roles/nginx/src/routes/instance.ts'
import { type Route, readRoute } from '../../packages/roles/nginx/src/routes/route.ts'
import { Nginx } from '../../packages/roles/nginx/test/nginx.ts'
import { requireRelease } from '../measure/clusters.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { type Quantiles, quantilesOf } from '../measure/quantiles.ts'
import { SlowServer } from './load/slow-servers.ts'
import { agent, measure, paced } from './load/web-load.ts'

const SPEEDS = [1.5, 1, 1, 0.5]
/** How long requests take on average, and how many of 200 are such. */
const PATHS = [
  { path: '/read', ms: 5, share: 120 },
  { path: '/write', ms: 20, share: 79 },
  { path: '/report', ms: 300, share: 1 }
]
const SHARES = 200
const MEDIAN_RATIO_MAX = 1.1
/**
 * `load` is the part of the time in which slots are busy. `scale` multiplies the times, so that eight slots need few
 * more requests than one, and pauses of a busy machine matter little.
 */
const CASES = [
  { slots: 1, load: 0.6, scale: 4, p99RatioMax: 0.75 },
  { slots: 8, load: 0.6, scale: 12, p99RatioMax: 0.85 }
]
/** Until the balancer knows the nodes, and queues are as long as they get. */
const WARM_SECONDS = 10
const HOST = 'bench.test'

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '70' },
    before: { type: 'string' },
    seed: { type: 'string', default: '1' },
    json: { type: 'boolean', default: false }
  }
})

interface Arrival {
  readonly atMs: number
  readonly path: string
}

/** Requests at random moments, each with the time that it takes on a node of speed 1. */
function arrivalsOf({ slots, load, scale }: (typeof CASES)[number], seconds: number): readonly Arrival[] {
  const source = { prng: prng(Number(values.seed)) }
  const exponential = (): number => -Math.log((draw(source, 2 ** 31) + 1) / 2 ** 31)
  const meanMs = PATHS.reduce((sum, { ms, share }) => sum + (ms * scale * share) / SHARES, 0)
  const gapMs = meanMs / load / slots / SPEEDS.reduce((one, other) => one + other)
  const all = PATHS.flatMap(one => Array.from({ length: one.share }, () => one))
  let left = [...all]
  const arrivals: Arrival[] = []
  for (let atMs = 0; atMs < seconds * 1_000; atMs += gapMs * exponential()) {
    if (left.length === 0) left = [...all]
    const [{ path, ms }] = left.splice(draw(source, left.length), 1) as [(typeof PATHS)[number]]
    arrivals.push({ atMs, path: `${path}/${(ms * scale * (0.5 + exponential() / 2)).toFixed(1)}` })
  }
  return arrivals
}

function routeOf(path: string): Route {
  const route = readRoute({ id: path, name: path.slice(1), definition: { host: HOST, path, to: ['service:bench'] } })
  if (typeof route === 'string') throw new Error(route)
  return route
}

const leastConnServer = (ports: readonly number[]): string => `
  upstream least_conn {
    zone least_conn 1m;
    least_conn;
${ports.map(port => `    server 127.0.0.1:${port};\n`).join('')}    keepalive 256;
  }
  server {
    listen unix:least-conn.sock;
    set $hive_route "";
    location / { proxy_pass http://least_conn; proxy_set_header Connection ""; }
  }
`

interface Result {
  readonly leastWait: Quantiles
  readonly leastConn: Quantiles
}

/** Sends the same requests to both. */
async function run(one: (typeof CASES)[number]): Promise<Result> {
  const nginx = new Nginx()
  const groups = [0, 1].map(() => SPEEDS.map(speed => new SlowServer(one.slots, speed)))
  try {
    const [ours = [], others = []] = await Promise.all(
      groups.map(servers => Promise.all(servers.map(server => server.listen())))
    )
    await nginx.start(
      PATHS.map(({ path }) => routeOf(path)),
      leastConnServer(others)
    )
    const pools = { 'service:bench': ours.map(port => instanceAt('127.0.0.1', port, String(port))) }
    const body = JSON.stringify({ writer: 1, index: 1, pools })
    await nginx.ask('', '/instances', { socket: FILES.control, method: 'PUT', body })
    const sockets = ['web.sock', 'least-conn.sock'].map(name => join(nginx.directory, name))
    const times: Array<Promise<readonly number[]>> = []
    for await (const { atMs, path } of paced(arrivalsOf(one, WARM_SECONDS + Number(values.seconds)))) {
      const both = Promise.all(sockets.map(socket => measure(socket, HOST, path)))
      if (atMs >= WARM_SECONDS * 1_000) times.push(both)
    }
    const all = await Promise.all(times)
    const quantiles = (at: number): Quantiles => quantilesOf(all.map(both => both[at] ?? 0))
    return { leastWait: quantiles(0), leastConn: quantiles(1) }
  } finally {
    await nginx.stop()
    for (const server of groups.flat()) server.close()
  }
}

interface Row extends Result {
  readonly release?: string
  readonly slots: number
  readonly requests: number
  readonly p50Ratio: number
  readonly p99Ratio: number
  readonly isMet: boolean
}

/** The rows of an earlier release for the same seed. Its own limits do not count. */
async function runRelease(release: string): Promise<readonly Row[]> {
  const words = ['bench/traffic/least-wait.ts', '--seconds', values.seconds, '--seed', values.seed, '--json']
  const { stdout } = spawn(process.execPath, ['--conditions=hivemind-src', ...words], {
    cwd: requireRelease(release).root,
    stdio: ['ignore', 'pipe', 'inherit']
  })
  return (JSON.parse(await text(stdout)) as readonly Row[]).map(row => ({ ...row, release }))
}

const earlier = values.before === undefined ? [] : runRelease(values.before)
const rows: readonly Row[] = await Promise.all(
  CASES.map(async one => {
    const { leastWait, leastConn } = await run(one)
    const p50Ratio = leastWait.p50Ms / leastConn.p50Ms
    const p99Ratio = leastWait.p99Ms / leastConn.p99Ms
    const isMet = p50Ratio <= MEDIAN_RATIO_MAX && p99Ratio <= one.p99RatioMax
    return { slots: one.slots, requests: leastWait.count, leastWait, leastConn, p50Ratio, p99Ratio, isMet }
  })
)
if (rows.some(({ isMet }) => !isMet)) process.exitCode = 1
agent.destroy()
const shown = [...rows, ...(await earlier)]
console.log(
  values.json
    ? JSON.stringify(shown)
    : [
        '| balancer | requests at once | requests | p50 ms | least_conn | ratio | p99 ms | least_conn | ratio |',
        '|---|---|---|---|---|---|---|---|---|',
        ...shown.map(
          ({ release = 'hivemind', slots, requests, leastWait, leastConn, p50Ratio, p99Ratio }) =>
            `| ${[
              release,
              slots,
              requests,
              leastWait.p50Ms.toFixed(0),
              leastConn.p50Ms.toFixed(0),
              p50Ratio.toFixed(2),
              leastWait.p99Ms.toFixed(0),
              leastConn.p99Ms.toFixed(0),
              p99Ratio.toFixed(2)
            ].join(' | ')} |`
        ),
        ...CASES.map(
          ({ slots, p99RatioMax }, at) =>
            `limit: with ${slots}, p99 at most ${p99RatioMax} times and median at ` +
            `most ${MEDIAN_RATIO_MAX} times least_conn; ${rows[at]?.isMet ? 'met' : 'not met'}`
        ),
        loadAverageText()
      ].join('\n')
)
