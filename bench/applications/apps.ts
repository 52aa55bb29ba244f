/**
 * `hivemind apply` for three replicas whose image is on the nodes, with 30 requests a second: until they serve, and
 * until the command ends. `hivemind plan` for 20 and for 200 services that exist. Limits: 15 s for an update, 2 s for
 * the larger plan, and at most ten times as long for ten times the services.
 *
 * Starts three agents with networks of their own, runc and nginx; needs root. `--runs 5`, `--json`.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { get } from '../../test/rig/clients/load.ts'
import { Cleanup, enterOwnNetwork, expectOk } from '../../test/rig/index.ts'
import { applyFile, appSite, balancersOf, HOSTS } from '../../test/rig/steps/applications.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { quantilesOf } from '../measure/quantiles.ts'

const UPDATE_MS_MAX = 15_000
const PLAN_MS_MAX = 2_000
const LOOK_MS = 100
const SERVE = 'trap "exit 0" TERM; mkdir -p /srv; echo -n $$VERSION > /srv/index.html; httpd -f -p 80 -h /srv & wait'

const { values } = parseArgs({
  options: { runs: { type: 'string', default: '5' }, json: { type: 'boolean', default: false } }
})
enterOwnNetwork()
const cleanup = new Cleanup()
const site = appSite({ cleanup })

function project(name: string, count: number, replicas: number, version: number): string {
  const file = site.path(`${name}.yaml`)
  const services = Object.fromEntries(
    Array.from({ length: count }, (_, at) => [
      `web-${at}`,
      {
        image: 'box',
        command: ['/bin/busybox', 'sh', '-c', SERVE],
        environment: { VERSION: version },
        mem_limit: '32M',
        deploy: { replicas },
        ...(replicas > 0 && { 'x-hivemind': { route: `${name}.test`, port: 80, test: 'GET /' } })
      }
    ])
  )
  writeFileSync(file, JSON.stringify({ name, services }, null, 2))
  return file
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now()
  await work()
  return performance.now() - startedMs
}

interface Update {
  readonly servedMs: number
  readonly endedMs: number
}

/** The requests that look for the new version are also those by which the cluster judges it. */
async function update(version: number): Promise<Update> {
  const startedMs = performance.now()
  let servedMs = Infinity
  let endedMs = Infinity
  const look = async (): Promise<void> => {
    while (endedMs === Infinity) {
      const answers = await Promise.all(balancersOf(site).map(async address => await get(address, 'web.test')))
      if (answers.every(({ body }) => body === String(version)))
        servedMs = Math.min(servedMs, performance.now() - startedMs)
      await pause(LOOK_MS)
    }
  }
  const applied = applyFile(site, project('web', 1, 3, version)).finally(() => {
    endedMs = performance.now() - startedMs
  })
  await Promise.all([look(), applied.then(expectOk)])
  return { servedMs, endedMs }
}

async function planMs(count: number): Promise<number> {
  expectOk(await applyFile(site, project(`of-${count}`, count, 0, 1)))
  const file = project(`of-${count}`, count, 0, 2)
  const times: number[] = []
  while (times.length < Number(values.runs)) times.push(await timed(async () => await site.run('plan -f', file)))
  return quantilesOf(times).p50Ms
}

try {
  await site.voters(HOSTS.length)
  await site.run('role enable hypervisor')
  const image = site.path('box.tar')
  writeFileSync(image, dockerArchive({}, [[{ type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') }]]))
  await site.run('image import box', image)
  expectOk(await applyFile(site, project('web', 1, 3, 0), ['--yes']))
  const updates: Update[] = []
  while (updates.length < Number(values.runs)) updates.push(await update(updates.length + 1))
  const served = updates.map(({ servedMs }) => servedMs)
  const ended = updates.map(({ endedMs }) => endedMs)
  const row = {
    servedP50Ms: quantilesOf(served).p50Ms,
    endedP50Ms: quantilesOf(ended).p50Ms,
    endedMaxMs: Math.max(...ended),
    plan20Ms: await planMs(20),
    plan200Ms: await planMs(200)
  }
  const isMet = row.endedMaxMs <= UPDATE_MS_MAX && row.plan200Ms <= Math.min(PLAN_MS_MAX, 10 * row.plan20Ms)
  if (!isMet) process.exitCode = 1
  console.log(
    values.json
      ? JSON.stringify(row)
      : [
          '| new version answers, p50 ms | apply ends, p50 ms | longest, ms | plan of 20 services, p50 ms | of 200, p50 ms |',
          '|---|---|---|---|---|',
          `| ${Object.values(row)
            .map(ms => ms.toFixed(0))
            .join(' | ')} |`,
          `limits: ${UPDATE_MS_MAX} ms for an update, ${PLAN_MS_MAX} ms for a plan; ${isMet ? 'met' : 'not met'}`,
          loadAverageText()
        ].join('\n')
  )
} finally {
  cleanup.run()
}
