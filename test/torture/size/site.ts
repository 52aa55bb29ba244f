/**
 * Many nodes, each with its own network namespace. Each runs the role `host`, and registers a service with it.
 *
 * Creates network namespaces as root, and starts agents.
 */
import { rmSync, symlinkSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { runSync, usageOf } from '@hivemind/system'
import { type Node, Site, until } from '../../rig/index.ts'
import { Installations, type Release } from '../../rig/installations.ts'

export const VOTERS = 3
/** Members join and restart in small groups, because they share the cores of one machine. */
const AT_ONCE = 3
const LOOK_MS = 1_000

export async function fewAtOnce(names: readonly string[], work: (name: string) => Promise<void>): Promise<void> {
  const queue = names.values()
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      for (const name of queue) await work(name)
    })
  )
}

/** Wait until a check finds nothing. @throws with its last findings */
async function untilNone(what: string, check: () => Promise<readonly string[]>): Promise<void> {
  await until(what, async () => {
    const found = await check()
    if (found.length === 0) return true
    await pause(LOOK_MS)
    throw new Error(found.join('; '))
  })
}

/** The voters come first. */
export const namesOf = (size: number): readonly string[] => Array.from({ length: size }, (_, at) => `n${at + 1}`)

export const programsOf = (site: Site): Installations => new Installations(site.directory)

/** It has no nodes yet. */
export function largeSite(names: readonly string[]): Site {
  const site: Site = new Site({ network: { hosts: names }, each: name => ({ hivemind: programOf(site, name) }) })
  process.env['NODE_COMPILE_CACHE'] = site.path('compile-cache')
  pinNeighbours(site, names)
  return site
}

/** All namespaces share one table of neighbours, by default of 1,024 entries. Permanent ones do not count. */
function pinNeighbours(site: Site, names: readonly string[]): void {
  const macOf = (name: string): string => `02:00:00:00:00:${names.indexOf(name).toString(16).padStart(2, '0')}`
  for (const name of names) {
    const entries = names
      .filter(other => other !== name)
      .map(other => `neighbour add ${site.network.ip(other)} lladdr ${macOf(other)} dev eth0 nud permanent\n`)
    const [enter = '', ...options] = site.network.prefix(name)
    const input = `link set eth0 address ${macOf(name)}\n${entries.join('')}`
    runSync(enter, [...options, 'ip', '-batch', '-'], { input })
  }
}

function programOf(site: Site, name: string): string {
  return site.path(`hivemind-${name}`)
}

/** The nodes share the files of a release, so that its code is compiled only once. */
function install(site: Site, name: string, release: Release): void {
  rmSync(programOf(site, name), { force: true })
  symlinkSync(programsOf(site).hivemind(release), programOf(site, name))
}

/** Run a command in the network of a node. @returns its output */
export async function runInside(site: Site, name: string, line: string): Promise<string> {
  return await site.node(name).run(line, { prefix: site.network.prefix(name) })
}

export async function startVoters(site: Site, release: Release): Promise<void> {
  install(site, 'n1', release)
  await site.init('n1')
  await runInside(site, 'n1', 'role enable host')
  await register(site, 'n1', 'web')
  for (const name of namesOf(VOTERS).slice(1)) await join(site, [name], release, ['--voter'])
}

export async function join(
  site: Site,
  names: readonly string[],
  release: Release,
  words: readonly string[] = []
): Promise<void> {
  const token = await runInside(site, 'n1', ['join-token create --uses', names.length, ...words].join(' '))
  await fewAtOnce(names, async name => {
    install(site, name, release)
    await site.join(name, 'n1', ['--token', token.trim(), ...words])
    await register(site, name, 'web')
  })
}

export async function register(site: Site, name: string, service: string): Promise<void> {
  const { client } = site.node(name)
  await until(
    `the role on ${name}`,
    async () => await client.askRole({ role: 'host', ask: 'register', input: { name: service, port: 80 } })
  )
}

/** Replace the program and restart the agent, as the Debian package does. */
export async function upgrade(site: Site, name: string): Promise<void> {
  install(site, name, 'new')
  await runInside(site, name, 'agent stop')
  await startAgent(site, name)
}

export async function startAgent(site: Site, name: string): Promise<void> {
  await runInside(site, name, 'agent start')
  site.node(name).adoptAgent()
}

/** Wait until exactly these nodes count as unreachable, and all others follow the log and run their role. */
export async function settle(site: Site, away: readonly string[] = []): Promise<void> {
  const present = [...site.nodes.values()].filter(({ name }) => !away.includes(name))
  const { client } = present[0] as Node
  const { index } = await until('a write', async () => await client.log.append({ type: 'test.mark', payload: {} }))
  await untilNone('the right list of members', async () => {
    const { items } = await client.call('member-list')
    const {
      item: { holdingCount }
    } = await client.call('role-show', { params: { name: 'host' } })
    return [
      ...items
        .filter(({ name, condition }) => (condition === 'unreachable') !== away.includes(name))
        .map(({ name, condition }) => `${name} is ${condition}`),
      ...(holdingCount === present.length ? [] : [`the role has ${holdingCount} holders`])
    ]
  })
  for (const { name, client } of present) {
    await until(`${name} to apply entry ${index}`, async () => (await client.status()).appliedIndex >= index)
    await until(
      `the role on ${name}`,
      async () => await client.askRole({ role: 'host', ask: 'list', input: {}, reads: true })
    )
  }
}

/** Wait until every voter knows that these nodes have the service. */
export async function awaitService(site: Site, service: string, names: readonly string[]): Promise<void> {
  for (const voter of namesOf(VOTERS)) {
    await untilNone(`${voter} to know the service ${service}`, async () => {
      const { items } = await site.node(voter).client.call('service-list')
      return names.filter(name => !items.some(one => one.node === name && one.service === service))
    })
  }
}

/** Wait until no problem is critical. @returns the types of the others */
export async function awaitHealth(site: Site): Promise<readonly string[]> {
  const list = () => site.node('n1').problems()
  await untilNone('the end of the critical problems', async () =>
    (await list()).filter(({ severity }) => severity === 'critical').map(problem => JSON.stringify(problem))
  )
  return [...new Set((await list()).map(({ type }) => type))]
}

/** The resident memory of the largest of these agents. */
export function memoryMiB(site: Site, names: readonly string[]): number {
  return Math.round(Math.max(...names.map(name => usageOf(site.node(name).pid)?.memoryBytes ?? 0)) / 2 ** 20)
}
