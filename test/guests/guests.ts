/**
 * A cluster with one guest that goes through all that can be ordered, while processes are killed at chosen steps. Its
 * guest is a process that sleeps, and its disk a file, so both can be counted on all nodes.
 *
 * Starts agents, and uses temporary directories.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expectOk, type Node, type Site, until } from '../rig/index.ts'

const DRIVER = fileURLToPath(import.meta.resolve('../../packages/roles/hypervisor/test/support/killing-driver.ts'))
const NAME = 'web'

interface Definition {
  readonly wanted?: string
  readonly run?: number
  readonly install?: number
  readonly installed?: boolean
  readonly move?: number
  readonly moveTo?: string
}

/** What is ordered, and the steps of drivers that follow. */
interface Verb {
  readonly name: string
  readonly order: (vm: Definition, nextNode: string) => Definition & { readonly force?: boolean }
  readonly steps: readonly string[]
}

const first = { installed: true, install: 1 }
/** In this order, each of them has something to do. */
export const VERBS: readonly Verb[] = [
  { name: 'start', order: () => ({ ...first, wanted: 'running', run: 1 }), steps: ['provision', 'define', 'start'] },
  { name: 'reboot', order: ({ run = 0 }) => ({ run: run + 1 }), steps: ['shutdown', 'define', 'start'] },
  {
    name: 'migrate',
    order: ({ move = 0 }, moveTo) => ({ move: move + 1, moveTo }),
    steps: ['shutdown', 'stop', 'deprovision', 'start']
  },
  { name: 'shutdown', order: () => ({ wanted: 'stopped', force: false }), steps: ['shutdown'] },
  {
    name: 'migrate while stopped',
    order: ({ move = 0 }, moveTo) => ({ move: move + 1, moveTo }),
    steps: ['deprovision']
  },
  { name: 'provision', order: ({ install = 0 }) => ({ install: install + 1 }), steps: ['deprovision', 'provision'] },
  { name: 'start again', order: ({ run = 0 }) => ({ wanted: 'running', run: run + 1 }), steps: ['define', 'start'] },
  { name: 'stop', order: () => ({ wanted: 'stopped', force: true }), steps: ['stop'] },
  { name: 'deprovision', order: () => ({ installed: false }), steps: ['deprovision'] }
]

/** One process is killed once: the role or the agent at a step, or the agent that holds `placement` with the order. */
export interface Kill {
  readonly when: 'before' | 'after'
  readonly step: string
  readonly victim: 'role' | 'agent' | 'placement'
}

/** All that can be killed during an order. */
export const killsOf = ({ steps }: Verb): readonly Kill[] => [
  ...steps.flatMap(step =>
    (['before', 'after'] as const).flatMap(when => (['role', 'agent'] as const).map(victim => ({ when, step, victim })))
  ),
  { when: 'after', step: 'the order', victim: 'placement' }
]

export async function startHypervisors(site: Site): Promise<void> {
  await site.voters(3)
  const settings = { drivers: { sleeper: DRIVER }, port: 0, shutdownSeconds: 10 }
  await site.a.run('role enable hypervisor --config', JSON.stringify(settings))
}

/** Define a guest, or a new one after the last was removed. @returns its ID */
export async function defineGuest(site: Site): Promise<string> {
  return (await site.a.json(`resource create vm ${NAME} -d {"driver":"sleeper"}`)).item.resource.id
}

/** Order something, kill a process meanwhile, and wait until everything is as ordered. @returns what is wrong */
export async function carryOut(
  site: Site,
  guestId: string,
  { name, order }: Verb,
  kill: Kill | null
): Promise<readonly string[]> {
  const agents = [...site.nodes.values()]
  const {
    definition: before,
    parent,
    ids
  } = await until('an agent that answers', async () => {
    await startKilledAgents(site) // The last kill may have come after the guest was as ordered.
    const members = await living(site).client.members()
    return { ...(await readGuest(site)), ids: new Map(members.map(member => [member.name, member.id])) }
  })
  const nextNode = agents.map(agent => ids.get(agent.name) ?? '').find(id => id !== parent) ?? ''
  const change = order(before, nextNode)
  if (kill !== null && kill.victim !== 'placement')
    for (const agent of agents) arm(agent, `${kill.when} ${kill.step} ${kill.victim}`)
  const holder = kill?.victim === 'placement' ? await placementHolder(site) : null
  await writeOrder(site, change)
  if (holder !== null) await site.node(holder).restart()
  try {
    return await until(
      `the guest to be as ordered: ${name}`,
      async () => {
        await startKilledAgents(site)
        const problems = await problemsOf(site, guestId)
        return problems.length === 0 ? problems : Promise.reject(new Error(problems.join('; ')))
      },
      120_000
    )
  } catch (error) {
    return [`${name}: ${((error as Error).cause as Error | undefined)?.message ?? String(error)}`]
  }
}

export async function removeGuest(site: Site): Promise<void> {
  await site.a.run('resource remove', `vm/${NAME}`, '--yes')
}

export async function startKilledAgents(site: Site): Promise<void> {
  for (const node of site.nodes.values()) if (!isRunning(node.pid)) await node.start()
}

/** Unlike `site.living`, this notices an agent that the driver has killed. */
function living(site: Site): Node {
  const found = [...site.nodes.values()].find(({ pid }) => isRunning(pid))
  if (found === undefined) throw new Error('no agent is running')
  return found
}

async function readGuest(
  site: Site
): Promise<{ readonly definition: Definition; readonly parent: string; readonly version: number }> {
  const { items } = await living(site).client.call('resource-list', { query: { kind: 'vm' } })
  const [row] = items
  if (row === undefined) throw new Error('there is no guest')
  return row as unknown as { definition: Definition; parent: string; version: number }
}

/** A compare-and-set, which starts over if `placement` has changed something else since the read. */
async function writeOrder(site: Site, change: object): Promise<void> {
  await until('the order to be written', async () => {
    const { definition, version } = await readGuest(site)
    const changed = JSON.stringify({ ...definition, ...change })
    return expectOk(await living(site).try(`resource change vm/${NAME} --from ${version} -d`, changed))
  })
}

async function placementHolder(site: Site): Promise<string | null> {
  const { items } = await living(site).client.call('role-list')
  return items.find(({ name }) => name === 'placement')?.holding[0]?.name ?? null
}

function arm({ dataDir }: Node, text: string): void {
  const directory = join(dataDir, 'roles/hypervisor/disks')
  if (existsSync(directory)) writeFileSync(join(directory, 'kill'), text)
}

/** One guest, one disk, both on the node that the log names. */
async function problemsOf(site: Site, guestId: string): Promise<readonly string[]> {
  const {
    definition: { wanted, run, install, installed = false, moveTo = '' },
    parent
  } = await readGuest(site)
  const members = await living(site).client.members()
  const problems = [
    ...(moveTo === '' ? [] : ['it still moves']),
    ...(installed && parent === '' ? ['it has no node'] : [])
  ]
  for (const { name, dataDir } of site.nodes.values()) {
    const isThere = members.find(({ id }) => id === parent)?.name === name
    const runs = runsOf(join(dataDir, 'roles/hypervisor/guests', guestId), guestId)
    const expected = isThere && wanted === 'running' ? String(run) : ''
    if (runs !== expected) problems.push(`${name} runs it for "${runs}", expected "${expected}"`)
    const disk = readOptional(join(dataDir, 'roles/hypervisor/disks', guestId, 'root'))
    const content = isThere && installed ? `${guestId} ${install}` : ''
    if (disk !== content) problems.push(`${name} has the disk "${disk}", expected "${content}"`)
  }
  const count = processesOf(guestId)
  if (count > 1) problems.push(`${count} processes of it`)
  return problems
}

const isRunning = (pid: number): boolean =>
  pid !== 0 && !/^State:\s+[ZX]/m.test(readOptional(`/proc/${pid}/status`) || 'State: X')

function readOptional(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

/** Number of the start that its process is for; empty when there is none. */
function runsOf(directory: string, id: string): string {
  const [pid = '', run = ''] = readOptional(join(directory, 'pid')).split(' ')
  return pid !== '' && readOptional(`/proc/${pid}/cmdline`).includes(`guest-${id}`) ? run : ''
}

const processesOf = (id: string): number =>
  readdirSync('/proc').filter(
    pid => /^\d+$/.test(pid) && readOptional(`/proc/${pid}/cmdline`).includes(`# guest-${id}`)
  ).length
