/**
 * A cluster with one guest that goes through all that can be ordered, while processes are killed at chosen steps. Its
 * guest is a process that sleeps, and its disk a file, so both can be counted on all nodes.
 *
 * Starts agents, and uses temporary directories.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expectOk, type Node, Site, until } from '../rig/index.ts'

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

export class GuestCluster {
  readonly site = new Site()
  #id = ''

  async start(): Promise<void> {
    await this.site.voters(3)
    const settings = { drivers: { sleeper: DRIVER }, port: 0, shutdownSeconds: 10 }
    await this.site.a.run('role enable hypervisor --config', JSON.stringify(settings))
  }

  /** Define a guest, or a new one after the last was removed. */
  async define(): Promise<void> {
    const words = ['resource', 'create', 'vm', NAME, '-d', JSON.stringify({ driver: 'sleeper' }), '-o', 'json']
    const { stdout } = expectOk(await this.site.a.try(words))
    this.#id = (JSON.parse(stdout) as { item: { resource: { id: string } } }).item.resource.id
  }

  /** Order something, kill a process meanwhile, and wait until everything is as ordered. @returns what is wrong */
  async carryOut({ name, order }: Verb, kill: Kill | null): Promise<readonly string[]> {
    const agents = [...this.site.nodes.values()]
    const {
      definition: before,
      parent,
      ids
    } = await until('an agent that answers', async () => {
      await this.restart() // The last kill may have come after the guest was as ordered.
      const members = await this.#living().client.members()
      return { ...(await this.#read()), ids: new Map(members.map(member => [member.name, member.id])) }
    })
    const nextNode = agents.map(agent => ids.get(agent.name) ?? '').find(id => id !== parent) ?? ''
    const change = order(before, nextNode)
    if (kill !== null && kill.victim !== 'placement')
      for (const agent of agents) this.#arm(agent, `${kill.when} ${kill.step} ${kill.victim}`)
    const holder = kill?.victim === 'placement' ? await this.#holder() : null
    await this.#order(change)
    if (holder !== null) {
      await this.site.node(holder).restart()
    }
    try {
      return await until(
        `the guest to be as ordered: ${name}`,
        async () => {
          await this.restart()
          const problems = await this.#problems()
          return problems.length === 0 ? problems : Promise.reject(new Error(problems.join('; ')))
        },
        120_000
      )
    } catch (error) {
      return [`${name}: ${((error as Error).cause as Error | undefined)?.message ?? String(error)}`]
    }
  }

  async remove(): Promise<void> {
    await this.site.a.run('resource remove', `vm/${NAME}`, '--yes')
  }

  async restart(): Promise<void> {
    for (const { name, pid } of this.site.nodes.values()) if (!isRunning(pid)) await this.site.node(name).start()
  }

  #living(): Node {
    const found = [...this.site.nodes.values()].find(({ pid }) => isRunning(pid))
    if (found === undefined) throw new Error('no agent is running')
    return found
  }

  async #read(): Promise<{ readonly definition: Definition; readonly parent: string; readonly version: number }> {
    const { items } = await this.#living().client.call('resource-list', { query: { kind: 'vm' } })
    const [row] = items
    if (row === undefined) throw new Error('there is no guest')
    return row as unknown as { definition: Definition; parent: string; version: number }
  }

  /** A compare-and-set, which starts over if `placement` has changed something else since the read. */
  async #order(change: object): Promise<void> {
    await until('the order to be written', async () => {
      const { definition, version } = await this.#read()
      const words = ['resource', 'change', `vm/${NAME}`, '--from', String(version), '-d']
      return expectOk(
        await this.site.node(this.#living().name).try(words, JSON.stringify({ ...definition, ...change }))
      )
    })
  }

  async #holder(): Promise<string | null> {
    const { items } = await this.#living().client.call('role-list')
    return items.find(({ name }) => name === 'placement')?.holding[0]?.name ?? null
  }

  #arm({ dataDir }: Node, text: string): void {
    const directory = join(dataDir, 'roles/hypervisor/disks')
    if (existsSync(directory)) writeFileSync(join(directory, 'kill'), text)
  }

  /** One guest, one disk, both on the node that the log names. */
  async #problems(): Promise<readonly string[]> {
    const {
      definition: { wanted, run, install, installed = false, moveTo = '' },
      parent
    } = await this.#read()
    const members = await this.#living().client.members()
    const problems = [
      ...(moveTo === '' ? [] : ['it still moves']),
      ...(installed && parent === '' ? ['it has no node'] : [])
    ]
    for (const { name, dataDir } of this.site.nodes.values()) {
      const isThere = members.find(({ id }) => id === parent)?.name === name
      const runs = runsOf(join(dataDir, 'roles/hypervisor/guests', this.#id), this.#id)
      const expected = isThere && wanted === 'running' ? String(run) : ''
      if (runs !== expected) problems.push(`${name} runs it for "${runs}", expected "${expected}"`)
      const disk = readOptional(join(dataDir, 'roles/hypervisor/disks', this.#id, 'root'))
      const content = isThere && installed ? `${this.#id} ${install}` : ''
      if (disk !== content) problems.push(`${name} has the disk "${disk}", expected "${content}"`)
    }
    const count = processesOf(this.#id)
    if (count > 1) problems.push(`${count} processes of it`)
    return problems
  }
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
