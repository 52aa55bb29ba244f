/**
 * Time until a new instance of a service gets web traffic, beside 2,000 routes and 200 instances, and what nginx and
 * its role need. Limit: 500 ms (p99).
 *
 * Starts two agents with the roles `host` and `nginx`. `--routes 2000`, `--runs 50`, `--json`.
 *
 * Each run registers a service, and sends requests until one is answered.
 */
import { readFileSync } from 'node:fs'
import { createServer, get } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { freePort, Site, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { cpuMs, unsharedBytes } from '../measure/processes.ts'
import { quantilesOf } from '../measure/quantiles.ts'

const P99_MS_MAX = 500
/** A node has at most so many services. */
const SERVICES = 100
/** Routes that are created at a time. */
const BATCH = 50
const MIB = 1024 * 1024
/** Nothing listens there. */
const FIRST_PORT = 20_000
type Input = Readonly<Record<string, string | number>>

const { values } = parseArgs({
  options: {
    routes: { type: 'string', default: '2000' },
    runs: { type: 'string', default: '50' },
    json: { type: 'boolean', default: false }
  }
})
const routes = Number(values.routes)
const runs = Number(values.runs)

const site = new Site()
const server = createServer((_, answer) => answer.end('here'))
const statusOf = (port: number, host: string): Promise<number> =>
  new Promise(resolve => {
    get({ host: '127.0.0.1', port, headers: { host }, agent: false }, answer => {
      answer.resume().on('end', () => resolve(answer.statusCode ?? 0))
    }).on('error', () => resolve(0))
  })
/** nginx and its workers. */
function nginxPids(dataDirectory: string): readonly number[] {
  const pid = Number(readFileSync(join(dataDirectory, 'roles/nginx/nginx.pid'), 'utf8'))
  const workers = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ').map(Number)
  return [pid, ...workers]
}
const sum = (figures: readonly number[]): number => figures.reduce((one, other) => one + other, 0)

try {
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const { port: backend } = server.address() as AddressInfo
  const { client, dataDir } = await site.init()
  await site.join('b', 'a')
  const port = await freePort()
  await client.call('role-enable', { body: { source: { type: 'package', at: 'host' } } })
  const config = { port, address: '127.0.0.1' }
  await client.call('role-enable', { body: { source: { type: 'package', at: 'nginx' }, members: ['a'], config } })
  const ask = async (node: string, ask: 'register' | 'deregister', input: Input): Promise<void> => {
    await site.node(node).client.call('role-ask', { params: { name: 'host', ask }, body: { input } })
  }
  const register = async (node: string, at: number, port: number): Promise<void> =>
    await ask(node, 'register', { name: `${node}-${at}`, port, address: '127.0.0.1' })
  for (const node of ['a', 'b']) {
    await until(`services on ${node}`, async () => {
      await register(node, 0, FIRST_PORT)
      return true
    })
    for (let at = 1; at < SERVICES; at++) await register(node, at, FIRST_PORT + at)
  }
  for (let from = 0; from < routes; from += BATCH) {
    await Promise.all(
      Array.from({ length: Math.min(BATCH, routes - from) }, async (_, at) => {
        const host = `site-${from + at}.test`
        const to = [`service:${at % 2 === 0 ? 'a' : 'b'}-${(at >> 1) % SERVICES}`]
        const body = { kind: 'route', name: host, keys: [`route-${host}/`], definition: { host, to } }
        await client.call('resource-create', { body })
      })
    )
  }
  const host = 'site-0.test' // Of service a-0.
  await until('the routes', async () => (await statusOf(port, `site-${routes - 1}.test`)) === 502)
  const role = (await client.call('role-show', { params: { name: 'nginx' } })).item.here?.pid ?? 0
  const cpuBefore = cpuMs(role)
  const times: number[] = []
  for (let run = 0; run < runs; run++) {
    await ask('a', 'deregister', { name: 'a-0' })
    await until('no instance', async () => (await statusOf(port, host)) === 503)
    const startedAt = performance.now()
    await register('a', 0, backend)
    while ((await statusOf(port, host)) !== 200);
    times.push(performance.now() - startedAt)
  }
  const pids = nginxPids(dataDir)
  const { p50Ms, p99Ms } = quantilesOf(times)
  const row = {
    routes,
    instances: 2 * SERVICES,
    p50Ms,
    p99Ms,
    roleCpuMs: (cpuMs(role) - cpuBefore) / (2 * runs),
    roleMiB: unsharedBytes(role) / MIB,
    nginxMiB: sum(pids.map(unsharedBytes)) / MIB,
    nginxProcesses: pids.length
  }
  const isMet = p99Ms <= P99_MS_MAX
  if (!isMet) process.exitCode = 1
  console.log(
    values.json
      ? JSON.stringify(row)
      : [
          '| routes | instances | new instance gets requests, p50 ms | p99 ms | CPU time of the role for each change, ms ' +
            '| memory of the role, MiB | of nginx, MiB |',
          '|---|---|---|---|---|---|---|',
          `| ${[
            row.routes,
            row.instances,
            p50Ms.toFixed(0),
            p99Ms.toFixed(0),
            row.roleCpuMs.toFixed(1),
            row.roleMiB.toFixed(0),
            `${row.nginxMiB.toFixed(0)} in ${row.nginxProcesses} processes`
          ].join(' | ')} |`,
          `limit: p99 at most ${P99_MS_MAX} ms; ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
} finally {
  server.close().closeAllConnections()
  if (site.nodes.size > 0) await site.a.try('agent stop --processes')
  await site.stop()
}
