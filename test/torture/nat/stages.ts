/** What a site behind NAT must get through. The scenarios and `torture -- --nat` differ only in the quiet time. */
import { setTimeout as delay } from 'node:timers/promises'
import { EXIT } from '@hivemind/base'
import type { DrainForecast } from '../../../packages/sdk/command/src/clients/extensions.ts'
import { IDLE_FLOW_SECONDS } from '../../rig/hosts/nat-router.ts'
import { type Site, until } from '../../rig/index.ts'
import { containersOf, HOSTS } from '../../rig/steps/applications.ts'
import type { Cycle } from '../fault.ts'
import { APP } from '../mixed/workload.ts'
import { awaitStandby, BEHIND_NAT, Buyer, PUBLIC, problemsOf, release, startShop, volumeOf } from './site.ts'

/** Long enough for a router to forget every flow that nothing keeps alive. */
export const FORGETTING_MS = (IDLE_FLOW_SECONDS + 5) * 1_000
const RETURN_MS = 60_000
/** Longer than a drain that can work takes to stop the database. */
const UNMOVED_MS = 20_000
const LOOK_MS = 2_000

const unless = (holds: boolean, error: string): readonly string[] => (holds ? [] : [error])

/** Behind routers that keep ports, every pair of nodes gets a tunnel, so everything must work. */
export async function* withKeptPorts(site: Site, quietMs: number): AsyncIterable<Cycle> {
  const buyer = new Buyer(site)
  yield await start(site)
  const at = (HOSTS as readonly string[]).indexOf((await volumeOf(site)).node)
  // The database goes round, so it moves from the public node, between the routers, and to the public node.
  for (const to of [...HOSTS.slice(at + 1), ...HOSTS.slice(0, at + 1)]) {
    yield await moveDatabase(site, buyer, to)
    if (to !== BEHIND_NAT[1]) continue
    // The tunnel between the routers is proven by now, so a release uses all nodes.
    yield await update(site, buyer)
    const idle = HOSTS.filter(host => containersOf(site, host).length === 0)
    yield { summary: 'every node runs a replica', errors: idle.map(host => `${host} runs none`) }
    yield await recover(site, buyer)
    yield await stayQuiet(site, buyer, quietMs)
    yield await reachFromEveryNode(site)
    yield await renumberRouter(site, buyer, to)
  }
  yield await recover(site, buyer)
}

/** Behind routers that choose random ports, the two nodes there get no tunnel to each other. */
export async function* withRandomPorts(site: Site, quietMs: number): AsyncIterable<Cycle> {
  const buyer = new Buyer(site)
  yield await start(site)
  yield await stayQuiet(site, buyer, quietMs, /^warning .*\bNAT\b/)
  yield await update(site, buyer)
  yield { summary: 'the public node is drained', errors: await drain(site, PUBLIC) }
  yield await reachFromEveryNode(site)
  yield await refuseDrain(site, buyer, (await volumeOf(site)).node)
  await site.run('node drain', PUBLIC, '--undo')
  yield await moveDatabase(site, buyer, PUBLIC)
}

async function start(site: Site): Promise<Cycle> {
  await startShop(site)
  await awaitStandby(site)
  const { items } = await site.living.client.call('member-list', {})
  const found = items
    .filter(({ behindNat }) => behindNat)
    .map(({ name }) => name)
    .sort()
    .join()
  return { summary: 'the site starts', errors: unless(found === BEHIND_NAT.join(), `behind NAT are: ${found}`) }
}

/** The errors of an announced interruption stay a problem until further orders have succeeded. */
async function recover(site: Site, buyer: Buyer): Promise<Cycle> {
  const errors = await buyer.failuresDuring(async () => {
    await awaitStandby(site)
    await until('the end of all problems', async () => (await problemsOf(site)).length === 0)
  })
  return { summary: 'all problems end, and no further order fails', errors }
}

/** It begins without orders, because their packets would keep the flows alive in place of the nodes. */
async function stayQuiet(site: Site, buyer: Buyer, quietMs: number, expected?: RegExp): Promise<Cycle> {
  const problems = new Set<string>()
  const watch = async (forMs: number): Promise<void> => {
    for (const endMs = performance.now() + forMs; performance.now() < endMs; await delay(LOOK_MS))
      for (const problem of await problemsOf(site)) if (expected?.test(problem) !== true) problems.add(problem)
  }
  await watch(FORGETTING_MS)
  const before = buyer.confirmedCount
  const failures = await buyer.failuresDuring(async () => await watch(quietMs))
  const summary = `${quietMs / 1_000} quiet seconds have ${buyer.confirmedCount - before} orders`
  return { summary, errors: [...problems, ...failures] }
}

const update = async (site: Site, buyer: Buyer): Promise<Cycle> => ({
  summary: 'a release rolls out',
  errors: await buyer.failuresDuring(async () => await release(site, 'second'))
})

/** Through a node that does not vote, `exec` needs a token. */
async function reachFromEveryNode(site: Site): Promise<Cycle> {
  const token = await site.run('access-token create ann --permission admin')
  const env = { HIVEMIND_TOKEN: token.trim() }
  const errors = [] as string[]
  for (const node of HOSTS) {
    const exec = await site.node(node).try(`app exec ${APP} db -- busybox ls /data/orders`, { env })
    const logs = await site.node(node).try(`app logs ${APP}`, { env })
    errors.push(...unless(exec.stdout === '/data/orders\n', `exec on ${node}: exit ${exec.code}: ${exec.stderr}`))
    errors.push(...unless(logs.stdout.includes('db starts'), `logs on ${node}: exit ${logs.code}: ${logs.stderr}`))
  }
  return { summary: 'exec and logs work from every node', errors }
}

/** A drain promotes the standby, so the third node is drained first if it has that. */
async function moveDatabase(site: Site, buyer: Buyer, to: string): Promise<Cycle> {
  const { node: from, standby } = await volumeOf(site)
  const drained = [...(standby.node === to ? [] : HOSTS.filter(host => host !== from && host !== to)), from]
  const errors: string[] = []
  for (const node of drained) {
    if (node === from) await awaitStandby(site, to)
    await buyer.failuresDuring(async () => errors.push(...(await drain(site, node))))
  }
  const { node } = await volumeOf(site)
  errors.push(...unless(node === to, `it is on ${node}`), ...(await buyer.losses()))
  for (const one of drained) await site.run('node drain', one, '--undo')
  await awaitStandby(site)
  return { summary: `a drain moves the database from ${from} to ${to}`, errors }
}

/** The only voter keeps the roles that need a voter, which its drain reports with exit code 10. */
async function drain(site: Site, node: string): Promise<readonly string[]> {
  const { code, stdout, stderr } = await site.try('node drain', node, '--yes', '--wait-guests', '3m')
  const isDone =
    (code === EXIT.ok || (code === EXIT.partial && node === PUBLIC)) && containersOf(site, node).length === 0
  return unless(isDone, `the drain of ${node} ends with ${code}: ${stdout}${stderr}`)
}

async function renumberRouter(site: Site, buyer: Buyer, node: string): Promise<Cycle> {
  const startMs = performance.now()
  site.network.renumberRouter(node)
  await buyer.awaitService()
  const outageMs = performance.now() - startMs
  // A balancer also serves by avoiding replicas for a while, so early successes do not show that every path is back.
  await buyer.failuresDuring(async () => await delay(Math.max(0, RETURN_MS - outageMs)))
  const { errors: failures } = await recover(site, buyer)
  return {
    summary: `the router of the database gets a new address, and the site is back after ${Math.round(outageMs / 1_000)} s`,
    errors: [...unless(outageMs <= RETURN_MS, 'that is more than a minute'), ...failures, ...(await buyer.losses())]
  }
}

/** While the public node is drained, the database could only move between the routers. */
async function refuseDrain(site: Site, buyer: Buyer, node: string): Promise<Cycle> {
  const { item } = await site.json<{ item: DrainForecast }>(`node drain ${node} --dry-run`)
  const isRefused = item.interrupted.length === 0 && item.stranded.some(({ reason }) => /\bNAT\b/.test(reason))
  const errors = [...unless(isRefused, `its dry run says ${JSON.stringify(item)}`)]
  const failures = await buyer.failuresDuring(async () => {
    const { code } = await site.try('node drain', node, '--yes', '--wait-guests', '1s')
    errors.push(...unless(code === EXIT.partial, `it ends with ${code}`))
    await delay(UNMOVED_MS)
    await site.run('node drain', node, '--undo')
  })
  return { summary: `the impossible drain of ${node} names NAT, and stops nothing`, errors: [...errors, ...failures] }
}
