/**
 * A cluster whose role `fleet` creates real machines at a fake provider: each is an agent that was started by the user
 * data, as a shell runs it. A small role reports connections, whose numbers the test writes into files.
 *
 * Starts processes, and uses a temporary directory and 127.0.0.1.
 */
import { spawn } from 'node:child_process'
import { chmodSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { FakeProvider, type Machine, TOKEN } from '../../packages/sdk/clouds/test/fake-provider.ts'
import { expectOk, freePort, Site, until } from '../rig/index.ts'

const HIVEMIND = fileURLToPath(new URL('../../packages/node/cli/bin/hivemind.js', import.meta.url))

const USER_DATA = `exec hivemind join {{peers}} --name {{name}} --token {{token}} --listen "127.0.0.1:$PORT" --data-dir "$DIRECTORY"`

/** Reports the connections of its node every second, as ssh-proxy does. Its process leaves nothing running. */
const CARRIER = `import { readFile } from 'node:fs/promises'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'carrier', version: '1.0.0', holders: 'every', config: z.object({ directory: z.string() }),
  select: () => 0, publishes: ['connections'], reconcile () {},
  processes: { helper: { command: ['/bin/false'], restarts: 0 } },
  every: { report: { ms: 1000, async run ({ config, self, publish }) {
    const active = Number(await readFile(config.directory + '/' + self.name, 'utf8').catch(() => 0))
    publish('connections', { active, capacity: 10, at: Date.now() })
  } } }
})`

export type MachineRow = Readonly<Record<'name' | 'state' | 'instance' | 'reason', string>>

export class MachineCluster {
  readonly site = new Site()
  readonly provider = new FakeProvider('hetzner')
  /** Names of machines that were created, and of those that were deleted while somebody was connected. */
  readonly created: string[] = []
  readonly deletedInUse: string[] = []
  readonly #loads: string
  /** Data directories of the machines, by name. */
  readonly #machines = new Map<string, string>()

  constructor() {
    this.#loads = this.site.path('loads')
    this.provider.changed = (machine, exists) => {
      void (exists ? this.#boot(machine) : this.#end(machine))
    }
  }

  /** @param pool - fields that differ from a pool that grows and shrinks at once */
  async start(voters: number, pool: object = {}): Promise<void> {
    mkdirSync(this.#loads)
    const bin = this.site.path('bin')
    mkdirSync(bin)
    writeFileSync(join(bin, 'hivemind'), `#!/bin/sh\nexec "${process.execPath}" "${HIVEMIND}" "$@"\n`)
    chmodSync(join(bin, 'hivemind'), 0o755)
    writeFileSync(join(bin, 'carrier.ts'), CARRIER)
    const [, { url }] = await Promise.all([this.site.voters(voters), this.provider.listen()])
    const command = async (words: readonly string[], input?: string): Promise<unknown> =>
      expectOk(await this.site.a.try(words, input === undefined ? {} : { input }))
    const settings = { providers: { hetzner: { url } }, reportSeconds: 1 }
    await command(['secret', 'set', 'hetzner-token', '--roles', 'fleet'], TOKEN)
    await command(['secret', 'set', 'fleet-user-data', '--roles', 'fleet'], USER_DATA)
    await command([
      'role',
      'enable',
      join(bin, 'carrier.ts'),
      '-l',
      'pool=px',
      '--config',
      JSON.stringify({ directory: this.#loads })
    ])
    await command([
      'role',
      'enable',
      'fleet',
      '--on',
      'a,b,c'.slice(0, voters * 2 - 1),
      '--config',
      JSON.stringify(settings)
    ])
    const definition = {
      provider: 'hetzner',
      region: 'fsn1',
      size: 'cx22',
      image: 'debian-12',
      minimum: 1,
      maximum: 4,
      connections: 10,
      freeLow: 5,
      freeHigh: 5,
      idleSeconds: 0,
      drainSeconds: 0,
      ...pool
    }
    await command(['resource', 'create', 'pool', 'px', '-d', JSON.stringify(definition)])
  }

  connect(machine: string, connections: number): void {
    writeFileSync(join(this.#loads, machine), String(connections))
  }

  /** The machines in the log, as a living node sees them. */
  async machines(): Promise<readonly MachineRow[]> {
    const { items } = await this.#living().client.call('resource-list', { query: { kind: 'machine' } })
    return items.map(({ name, definition }) => ({ name, ...(definition as Omit<MachineRow, 'name'>) }))
  }

  async nodes(): Promise<readonly string[]> {
    return (await this.#living().client.call('member-list')).items.map(({ name }) => name)
  }

  #living() {
    const [first] = [...this.site.nodes.values()].filter(({ pid }) => pid !== 0)
    if (first === undefined) throw new Error('no agent is running')
    return first
  }

  /**
   * Resolves when the log has exactly so many machines, which are ready, and provider and cluster have the same. One
   * that was never created stays in the log as failed, in case it appears late.
   */
  async settled(count: number): Promise<readonly MachineRow[]> {
    return await until(
      `${count} ready machines`,
      async () => {
        const nodes = await this.nodes()
        const machines = (await this.machines()).filter(({ state, instance }) => state !== 'failed' || instance !== '')
        const ids = machines
          .map(({ instance }) => instance)
          .sort()
          .join()
        return (
          machines.length === count &&
          machines.every(({ state }) => state === 'ready') &&
          [...this.provider.machines.keys()].sort().join() === ids &&
          nodes.length === count + this.site.nodes.size &&
          machines
        )
      },
      180_000
    )
  }

  /** Kill the agent of a voter, and start it again. */
  async restart(name: string): Promise<void> {
    await this.site.node(name).restart()
  }

  /** The voter that holds the role; null while there is none. */
  async holder(): Promise<string | null> {
    const { items } = await this.#living().client.call('role-list')
    return items.find(({ name }) => name === 'fleet')?.holding.find(({ reachable }) => reachable)?.name ?? null
  }

  async #boot({ body: { name, user_data: script } }: Machine): Promise<void> {
    this.created.push(String(name))
    const directory = this.site.path(String(name))
    this.#machines.set(String(name), directory)
    const PATH = `${this.site.path('bin')}:${process.env['PATH']}`
    const env = { ...process.env, PATH, PORT: String(await freePort()), DIRECTORY: directory }
    const { stderr } = spawn('sh', ['-c', String(script)], { stdio: ['ignore', 'ignore', 'pipe'], env })
    // Otherwise a join that fails shows only as a timeout.
    createInterface(stderr).on('line', line => {
      process.stderr.write(`user data of ${String(name)}: ${line}\n`)
    })
  }

  #end({ body: { name } }: Machine): void {
    const load = join(this.#loads, String(name))
    try {
      if (readFileSync(load, 'utf8') !== '0') this.deletedInUse.push(String(name))
    } catch {
      /* Nobody came. */
    }
    this.#kill(String(name))
  }

  #kill(name: string): void {
    const directory = this.#machines.get(name) ?? ''
    const pidFile = join(directory, 'agent.pid')
    try {
      process.kill(Number(readFileSync(pidFile, 'utf8')), 'SIGKILL')
    } catch {
      /* No agent runs there. */
    }
    rmSync(directory, { recursive: true, force: true, maxRetries: 10 })
  }

  async stop(): Promise<void> {
    await this.provider[Symbol.asyncDispose]()
    for (const name of this.#machines.keys()) this.#kill(name)
    await this.site.stop()
  }
}
