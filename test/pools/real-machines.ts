/**
 * A cluster whose role `fleet` creates real machines at a fake provider: each is an agent that was started by the user
 * data, as a shell runs it. A small role reports connections, whose numbers the test writes into files.
 *
 * Starts processes, and uses a temporary directory and 127.0.0.1.
 */
import { spawn } from 'node:child_process'
import { chmodSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Test } from 'tap'
import { FakeProvider, type Machine, TOKEN } from '../../packages/sdk/clouds/test/fake-provider.ts'
import { freePort, HIVEMIND, type Site, startSite, until } from '../rig/index.ts'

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

/** @param pool - fields that differ from a pool that grows and shrinks at once */
export async function startPool(t: Test, voters: string, pool: object = {}): Promise<{ site: Site; cloud: Cloud }> {
  const site = await startSite({ t, nodes: voters })
  const cloud = new Cloud(site)
  t.teardown(async () => await cloud.provider[Symbol.asyncDispose]())
  const { url } = await cloud.provider.listen()
  const settings = { providers: { hetzner: { url } }, reportSeconds: 1 }
  await site.run('secret set hetzner-token --roles fleet', { input: TOKEN })
  await site.run('secret set fleet-user-data --roles fleet', { input: USER_DATA })
  const carrier = site.write('bin/carrier.ts', CARRIER)
  await site.run(`role enable ${carrier} -l pool=px --config`, JSON.stringify({ directory: site.path('loads') }))
  await site.run(`role enable fleet --on ${[...voters].join()} --config`, JSON.stringify(settings))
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
  await site.run('resource create pool px -d', JSON.stringify(definition))
  return { site, cloud }
}

/** The machines in the log, as a living node sees them. */
export async function machinesOf(site: Site): Promise<readonly MachineRow[]> {
  const { items } = await site.living.client.call('resource-list', { query: { kind: 'machine' } })
  return items.map(({ name, definition }) => ({ name, ...(definition as Omit<MachineRow, 'name'>) }))
}

/** The provider, and the machines that run there. */
export class Cloud {
  readonly provider = new FakeProvider('hetzner')
  /** Names of machines that were created, and of those that were deleted while somebody was connected. */
  readonly created: string[] = []
  readonly deletedInUse: string[] = []
  readonly #site: Site

  constructor(site: Site) {
    this.#site = site
    chmodSync(site.write('bin/hivemind', `#!/bin/sh\nexec "${process.execPath}" "${HIVEMIND}" "$@"\n`), 0o755)
    this.provider.changed = (machine, exists) => {
      void (exists ? this.#boot(machine) : this.#end(machine))
    }
    site.cleanup.add(() => {
      for (const name of this.created) this.#kill(name)
    })
  }

  connect(machine: string, connections: number): void {
    this.#site.write(`loads/${machine}`, String(connections))
  }

  /**
   * Resolves when the log has exactly so many machines, which are ready, and provider and cluster have the same. One
   * that was never created stays in the log as failed, in case it appears late.
   */
  async settled(count: number): Promise<readonly MachineRow[]> {
    return await until(
      `${count} ready machines`,
      async () => {
        const { items: nodes } = await this.#site.living.client.call('member-list')
        const machines = (await machinesOf(this.#site)).filter(
          ({ state, instance }) => state !== 'failed' || instance !== ''
        )
        const ids = machines
          .map(({ instance }) => instance)
          .sort()
          .join()
        return (
          machines.length === count &&
          machines.every(({ state }) => state === 'ready') &&
          [...this.provider.machines.keys()].sort().join() === ids &&
          nodes.length === count + this.#site.nodes.size &&
          machines
        )
      },
      180_000
    )
  }

  async #boot({ body: { name, user_data: script } }: Machine): Promise<void> {
    this.created.push(String(name))
    const directory = this.#site.path(String(name))
    const PATH = `${this.#site.path('bin')}:${process.env['PATH']}`
    const env = { ...process.env, PATH, PORT: String(await freePort()), DIRECTORY: directory }
    const { stderr } = spawn('sh', ['-c', String(script)], { stdio: ['ignore', 'ignore', 'pipe'], env })
    // Otherwise a join that fails shows only as a timeout.
    createInterface(stderr).on('line', line => {
      process.stderr.write(`user data of ${String(name)}: ${line}\n`)
    })
  }

  #end({ body: { name } }: Machine): void {
    const load = this.#site.path(`loads/${String(name)}`)
    try {
      if (readFileSync(load, 'utf8') !== '0') this.deletedInUse.push(String(name))
    } catch {
      /* Nobody came. */
    }
    this.#kill(String(name))
  }

  #kill(name: string): void {
    const directory = this.#site.path(name)
    const pidFile = join(directory, 'agent.pid')
    try {
      process.kill(Number(readFileSync(pidFile, 'utf8')), 'SIGKILL')
    } catch {
      /* No agent runs there. */
    }
    rmSync(directory, { recursive: true, force: true, maxRetries: 10 })
  }
}
