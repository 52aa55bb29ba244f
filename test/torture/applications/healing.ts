/** Replicas hang, break, and lose their database and their power, under load. Nobody helps them. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { ReplicaStatus } from '@hivemind/contracts'
import { get, Load } from '../../rig/clients/load.ts'
import type { Shop } from '../../rig/fixtures/shop.ts'
import { expectOk, type Site, until } from '../../rig/index.ts'
import { applyFile, appStatus, balancersOf, bringBack, HOSTS, loseNode } from '../../rig/steps/applications.ts'
import type { Cycle } from '../fault.ts'

const APP = 'clinic'
const WEB = 'clinic.test'
const DB = 'db.clinic.test'
const REPLICAS = 3
const OUTAGE_SECONDS = 300
const RECOVERY_SECONDS = 60
const SECONDS_MAX = { hang: 30, return: 60 }

const ANSWER = "#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'"
// Neither program obeys SIGTERM, so each restart takes the whole grace period.
const SERVE = 'httpd -f -p 8000 -h /site & echo $! > /server; wait'
const FILES = {
  'db.sh': `sleep 5; while test "$(date +%s)" -lt "$(cat /data/off-until || echo 0)"; do sleep 1; done; ${SERVE}`,
  'web.sh': `export DB_AT_START=$(timeout 3 wget -q -O - http://db:8000/up || echo down); ${SERVE}`,
  up: 'up',
  'cgi-bin/index.cgi': `${ANSWER}; sleep 0.2; printf %s "$DB_AT_START"`,
  'cgi-bin/hang': `${ANSWER}; kill -STOP "$(cat /server)"`,
  // A restart keeps this file, and a successor does not have it.
  'cgi-bin/break': `${ANSWER}; touch /broken`,
  'cgi-bin/off': `${ANSWER}; echo "$QUERY_STRING" > /data/off-until; kill "$(cat /server)"`
}

const COMPOSE = `name: ${APP}
x-base: &base { build: image, mem_limit: 32M, storage_opt: { size: 64M }, restart: always }
x-check: &check { interval: 3s, timeout: 3s, retries: 3, start_period: 15s }
services:
  db:
    <<: *base
    command: ["sh", "/site/db.sh"]
    volumes: ["./${APP}:/site:ro", "data:/data"]
    healthcheck: { <<: *check, test: "wget -q -O - http://127.0.0.1:8000/up" }
    x-hivemind: { route: ${DB}, port: 8000 }
  web:
    <<: *base
    command: ["sh", "/site/web.sh"]
    volumes: ["./${APP}:/site:ro"]
    healthcheck: { <<: *check, test: "test ! -e /broken && wget -q -O - http://127.0.0.1:8000/up http://db:8000/up" }
    depends_on: { db: { condition: service_healthy } }
    deploy: { replicas: ${REPLICAS} }
    x-hivemind: { route: ${WEB}, port: 8000 }
volumes: { data: { x-hivemind: { size: 64m } } }
`

const secondsSince = (ms: number): number => Math.round((Date.now() - ms) / 100) / 10
const unless = (isGood: boolean, error: string): readonly string[] => (isGood ? [] : [error])

const replicasOf = async (site: Site): Promise<readonly ReplicaStatus[]> =>
  (await appStatus(site, APP)).replicas.filter(({ service }) => service === 'web')

const awaitUnhealthy = async (site: Site): Promise<ReplicaStatus> =>
  await until('an unhealthy replica', async () => (await replicasOf(site)).find(({ state }) => state !== 'serving'))

/** @param nodes - on how many the replicas must be at least */
const awaitServing = async (site: Site, nodes = 1): Promise<readonly ReplicaStatus[]> =>
  await until(
    `${REPLICAS} serving replicas on ${nodes} or more nodes`,
    async () => {
      const replicas = (await replicasOf(site)).filter(({ node }) => site.nodes.get(node ?? '')?.pid !== 0)
      return (
        replicas.length === REPLICAS &&
        replicas.every(({ state }) => state === 'serving') &&
        new Set(replicas.map(({ node }) => node)).size >= nodes &&
        replicas
      )
    },
    300_000
  )

/** No balancer repeats a POST, so the fault reaches one replica. */
const inject = async (site: Site, host: string, fault: string): Promise<unknown> =>
  await get(site.network.ip('a'), host, `/cgi-bin/${fault}`, 'POST')

async function hang(site: Site): Promise<Cycle> {
  await inject(site, WEB, 'hang')
  const { name, restarts } = await awaitUnhealthy(site)
  const unhealthyMs = Date.now()
  const after = (await awaitServing(site)).find(replica => replica.name === name)
  const seconds = secondsSince(unhealthyMs)
  return {
    summary: `hang: ${name} serves again ${seconds} s after it became unhealthy`,
    errors: [
      ...unless(seconds <= SECONDS_MAX.hang, `that is more than ${SECONDS_MAX.hang} s`),
      ...unless(after?.restarts === restarts + 1, `expected one restart, found ${JSON.stringify(after)}`)
    ]
  }
}

async function breakFiles(site: Site, load: Load): Promise<Cycle> {
  await inject(site, WEB, 'break')
  const { name, node } = await awaitUnhealthy(site)
  const unhealthyMs = Date.now()
  const replicas = await awaitServing(site)
  const seconds = secondsSince(unhealthyMs)
  await awaitServing(site, HOSTS.length)
  return {
    summary:
      `broken files: ${name} is replaced after ${seconds} s, and the replicas are spread again after ` +
      `${secondsSince(unhealthyMs)} s`,
    errors: [
      ...unless(
        replicas.every(one => one.node !== node),
        `its successor is on ${node} too`
      ),
      ...load.failures
    ]
  }
}

async function loseDatabase(site: Site): Promise<Cycle> {
  const offMs = Date.now()
  const backMs = offMs + OUTAGE_SECONDS * 1_000
  const findRuns = async (): Promise<readonly string[]> =>
    (await replicasOf(site)).map(({ name, restarts }) => `${name} ${restarts}`)
  const runs = new Set(await findRuns())
  const starts: number[] = []
  await inject(site, DB, `off?${Math.floor(backMs / 1_000)}`)
  for (; Date.now() < backMs; await pause(2_000)) {
    for (const run of (await findRuns()).filter(run => !runs.has(run))) {
      runs.add(run)
      starts.push(secondsSince(offMs))
    }
  }
  await awaitServing(site)
  for (const address of balancersOf(site))
    await until(`an answer at ${address}`, async () => (await get(address, WEB)).status === 200)
  const seconds = secondsSince(backMs)
  return {
    summary:
      `database off for ${OUTAGE_SECONDS} s: restarts and successors after ${starts.join(', ')} s; ` +
      `all is well ${seconds} s after its return`,
    errors: [
      ...unless(starts.length > 0 && starts.length <= 2 * REPLICAS, 'expected at most a restart and a successor each'),
      ...unless(seconds <= SECONDS_MAX.return, `that is more than ${SECONDS_MAX.return} s`)
    ]
  }
}

/** @param booting - the nodes that come back */
async function cutPower(site: Site, booting: readonly string[]): Promise<Cycle> {
  for (const host of HOSTS) await loseNode(site, host)
  for (const host of HOSTS) site.network.replaceHost(host)
  // Earlier clients may still read an answer of a replica from before the cut.
  const load = new Load(balancersOf(site), WEB)
  const served = (): number => (load.answers.get('up') ?? 0) + (load.answers.get('down') ?? 0)
  try {
    const bootMs = Date.now()
    await Promise.all(booting.map(async host => await bringBack(site, host)))
    await until('the first answer', async () => served() > 0)
    await awaitServing(site)
    const seconds = secondsSince(bootMs)
    const before = served()
    await until('answers of all replicas', async () => served() > before + 20 * REPLICAS)
    return {
      summary: `power cut: all replicas serve ${seconds} s after the boot of ${booting.join(', ')}`,
      errors: unless(!load.answers.has('down'), 'a replica has started before its database answered')
    }
  } finally {
    await load.stop()
  }
}

const losePower = async (site: Site): Promise<Cycle> => await cutPower(site, HOSTS)

/** The replica of the node that stays off gets a successor while the database still recovers. */
async function losePowerAndNode(site: Site): Promise<Cycle> {
  const database = (await appStatus(site, APP)).replicas.find(({ service }) => service === 'db')
  const lost = database?.node === 'c' ? 'b' : 'c'
  await inject(site, DB, `off?${Math.floor(Date.now() / 1_000) + RECOVERY_SECONDS}`)
  const cycle = await cutPower(
    site,
    HOSTS.filter(host => host !== lost)
  )
  await bringBack(site, lost)
  return cycle
}

/** @param shop - has the image */
export async function* hurtReplicas(site: Site, shop: Shop): AsyncGenerator<Cycle> {
  const folder = join(dirname(shop.file), APP)
  mkdirSync(join(folder, 'cgi-bin'), { recursive: true })
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text, { mode: 0o755 })
  writeFileSync(`${folder}.yaml`, COMPOSE)
  expectOk(await applyFile(site, `${folder}.yaml`, ['--yes']))
  for (const fault of [hang, loseDatabase, breakFiles, losePower, losePowerAndNode]) {
    await awaitServing(site, HOSTS.length)
    const load = new Load(balancersOf(site), WEB)
    const outcome = fault(site, load)
    await Promise.allSettled([outcome])
    await load.stop()
    const { summary, errors } = await outcome
    yield { summary: `${summary}; ${load.failures.length} requests failed`, errors }
  }
}
