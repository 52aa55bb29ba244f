/** What a site behind NAT must get through. The scenarios and `torture -- --nat` differ only in the quiet time. */
import { setTimeout as delay } from 'node:timers/promises'
import { EXIT } from '@hivemind/base'
import type { DrainForecast } from '../../../packages/sdk/command/src/clients/extensions.ts'
import { IDLE_FLOW_SECONDS } from '../../rig/hosts/nat-router.ts'
import { containersOf, HOSTS } from '../../rig/steps/applications.ts'
import { until } from '../../rig/until.ts'
import type { Cycle } from '../fault.ts'
import { APP } from '../mixed/workload.ts'
import { BEHIND_NAT, type NatSite, PUBLIC } from './site.ts'

/** Long enough for a router to forget every flow that nothing keeps alive. */
export const FORGETTING_MS = (IDLE_FLOW_SECONDS + 5) * 1_000
const RETURN_MS = 60_000
/** Longer than a drain that can work takes to stop the database. */
const UNMOVED_MS = 20_000
const LOOK_MS = 2_000

const unless = (holds: boolean, error: string): readonly string[] => (holds ? [] : [error])

/** Behind routers that keep ports, every pair of nodes gets a tunnel, so everything must work. */
export async function* withKeptPorts(site: NatSite, quietMs: number): AsyncIterable<Cycle> {
  yield await start(site)
  const at = (HOSTS as readonly string[]).indexOf((await site.volume()).node)
  // The database goes round, so it moves from the public node, between the routers, and to the public node.
  for (const to of [...HOSTS.slice(at + 1), ...HOSTS.slice(0, at + 1)]) {
    yield await moveDatabase(site, to)
    if (to !== BEHIND_NAT[1]) continue
    // The tunnel between the routers is proven by now, so a release uses all nodes.
    yield await update(site)
    const idle = HOSTS.filter(host => containersOf(site.cluster, host).length === 0)
    yield { summary: 'every node runs a replica', errors: idle.map(host => `${host} runs none`) }
    yield await recover(site)
    yield await stayQuiet(site, quietMs)
    yield await reachFromEveryNode(site)
    yield await renumberRouter(site, to)
  }
  yield await recover(site)
}

/** Behind routers that choose random ports, the two nodes there get no tunnel to each other. */
export async function* withRandomPorts(site: NatSite, quietMs: number): AsyncIterable<Cycle> {
  yield await start(site)
  yield await stayQuiet(site, quietMs, /^warning .*\bNAT\b/)
  yield await update(site)
  yield { summary: 'the public node is drained', errors: await drain(site, PUBLIC) }
  yield await reachFromEveryNode(site)
  yield await refuseDrain(site, (await site.volume()).node)
  await site.cluster.run('node drain', PUBLIC, '--undo')
  yield await moveDatabase(site, PUBLIC)
}

async function start(site: NatSite): Promise<Cycle> {
  await site.start()
  await site.awaitStandby()
  const { items } = await site.cluster.living.client.call('member-list', {})
  const found = items
    .filter(({ behindNat }) => behindNat)
    .map(({ name }) => name)
    .sort()
    .join()
  return { summary: 'the site starts', errors: unless(found === BEHIND_NAT.join(), `behind NAT are: ${found}`) }
}

/** The errors of an announced interruption stay a problem until further orders have succeeded. */
async function recover(site: NatSite): Promise<Cycle> {
  const errors = await site.failuresDuring(async () => {
    await site.awaitStandby()
    await until('the end of all problems', async () => (await site.problems()).length === 0)
  })
  return { summary: 'all problems end, and no further order fails', errors }
}

/** It begins without orders, because their packets would keep the flows alive in place of the nodes. */
async function stayQuiet(site: NatSite, quietMs: number, expected?: RegExp): Promise<Cycle> {
  const problems = new Set<string>()
  const watch = async (forMs: number): Promise<void> => {
    for (const endMs = performance.now() + forMs; performance.now() < endMs; await delay(LOOK_MS))
      for (const problem of await site.problems()) if (expected?.test(problem) !== true) problems.add(problem)
  }
  await watch(FORGETTING_MS)
  const before = site.confirmedCount
  const failures = await site.failuresDuring(async () => await watch(quietMs))
  const summary = `${quietMs / 1_000} quiet seconds have ${site.confirmedCount - before} orders`
  return { summary, errors: [...problems, ...failures] }
}

const update = async (site: NatSite): Promise<Cycle> => ({
  summary: 'a release rolls out',
  errors: await site.failuresDuring(async () => await site.release('second'))
})

/** Through a node that does not vote, `exec` needs a token. */
async function reachFromEveryNode({ cluster }: NatSite): Promise<Cycle> {
  const token = await cluster.run('access-token create ann --permission admin')
  const env = { HIVEMIND_TOKEN: token.trim() }
  const errors = [] as string[]
  for (const node of HOSTS) {
    const type = async (line: string) => await cluster.node(node).try(`--timeout 60s ${line}`, { env })
    const exec = await type(`app exec ${APP} db -- busybox ls /data/orders`)
    const logs = await type(`app logs ${APP}`)
    errors.push(...unless(exec.stdout === '/data/orders\n', `exec on ${node}: exit ${exec.code}: ${exec.stderr}`))
    errors.push(...unless(logs.stdout.includes('db starts'), `logs on ${node}: exit ${logs.code}: ${logs.stderr}`))
  }
  return { summary: 'exec and logs work from every node', errors }
}

/** A drain promotes the standby, so the third node is drained first if it has that. */
async function moveDatabase(site: NatSite, to: string): Promise<Cycle> {
  const { node: from, standby } = await site.volume()
  const drained = [...(standby.node === to ? [] : HOSTS.filter(host => host !== from && host !== to)), from]
  const errors: string[] = []
  for (const node of drained) {
    if (node === from) await site.awaitStandby(to)
    await site.failuresDuring(async () => errors.push(...(await drain(site, node))))
  }
  const { node } = await site.volume()
  errors.push(...unless(node === to, `it is on ${node}`), ...(await site.losses()))
  for (const one of drained) await site.cluster.run('node drain', one, '--undo')
  await site.awaitStandby()
  return { summary: `a drain moves the database from ${from} to ${to}`, errors }
}

/** The only voter keeps the roles that need a voter, which its drain reports with exit code 10. */
async function drain({ cluster }: NatSite, node: string): Promise<readonly string[]> {
  const { code, stdout, stderr } = await cluster.try('node drain', node, '--yes', '--wait-guests', '3m')
  const isDone =
    (code === EXIT.ok || (code === EXIT.partial && node === PUBLIC)) && containersOf(cluster, node).length === 0
  return unless(isDone, `the drain of ${node} ends with ${code}: ${stdout}${stderr}`)
}

async function renumberRouter(site: NatSite, node: string): Promise<Cycle> {
  const startMs = performance.now()
  site.cluster.network.renumberRouter(node)
  await site.awaitService()
  const outageMs = performance.now() - startMs
  // A balancer also serves by avoiding replicas for a while, so early successes do not show that every path is back.
  await site.failuresDuring(async () => await delay(Math.max(0, RETURN_MS - outageMs)))
  const { errors: failures } = await recover(site)
  return {
    summary: `the router of the database gets a new address, and the site is back after ${Math.round(outageMs / 1_000)} s`,
    errors: [...unless(outageMs <= RETURN_MS, 'that is more than a minute'), ...failures, ...(await site.losses())]
  }
}

/** While the public node is drained, the database could only move between the routers. */
async function refuseDrain(site: NatSite, node: string): Promise<Cycle> {
  const { cluster } = site
  const dryRun = await cluster.run('node drain', node, '--dry-run', '-o', 'json')
  const { item } = JSON.parse(dryRun) as { item: DrainForecast }
  const isRefused = item.interrupted.length === 0 && item.stranded.some(({ reason }) => /\bNAT\b/.test(reason))
  const errors = [...unless(isRefused, `its dry run says ${JSON.stringify(item)}`)]
  const failures = await site.failuresDuring(async () => {
    const { code } = await cluster.try('node drain', node, '--yes', '--wait-guests', '1s')
    errors.push(...unless(code === EXIT.partial, `it ends with ${code}`))
    await delay(UNMOVED_MS)
    await cluster.run('node drain', node, '--undo')
  })
  return { summary: `the impossible drain of ${node} names NAT, and stops nothing`, errors: [...errors, ...failures] }
}
