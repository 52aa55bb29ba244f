/** A cluster of one node as an `Engine`. Call `enterOwnNetwork` first. */

import { type Cleanup, type CommandResult, run, type Site, until } from '../../rig/index.ts'
import { appSite, appStatus } from '../../rig/steps/applications.ts'
import { type Container, type Engine, HOST, type Project, REGISTRY_PORT } from './engine.ts'

export class Hivemind implements Engine {
  readonly #cluster: Site

  constructor(site: Site) {
    this.#cluster = site
  }

  static async start(cleanup: Cleanup): Promise<Hivemind> {
    const site = appSite({ cleanup, own: HOST.name })
    const registries = { [`127.0.0.1:${REGISTRY_PORT}`]: { plainHttp: true } }
    const config = JSON.stringify({ registries, keepRemovedDays: 0 })
    await site.init(HOST.name)
    await site.run('role enable hypervisor --on', HOST.name, '--config', config)
    await site.run('role enable hivemind-deployer')
    await site.run('node tag', HOST.name, 'zone=ams')
    await until('the role placement', async () => await site.run('volume list'))
    return new Hivemind(site)
  }

  async up({ name, file, variables }: Project): Promise<CommandResult> {
    const env = { ...this.#cluster.commandEnv, ...variables, COMPOSE_PROJECT_NAME: name, BUILDAH_ISOLATION: 'chroot' }
    const words = ['apply', '-f', file, '--yes', '--builder', 'buildah', '--wait', '10m', '--timeout', '60s']
    return await this.#cluster.node(HOST.name).try(words, { env })
  }

  async restart({ name }: Project, service: string): Promise<void> {
    await this.#cluster.run('app restart', name, service)
  }

  async down({ name }: Project): Promise<void> {
    await this.#cluster.run('app remove', name, '--yes')
  }

  async deleteVolumes({ name }: Project): Promise<void> {
    const listed = await this.#cluster.run('volume list')
    for (const volume of listed.match(new RegExp(`^${name}_\\S+`, 'gm')) ?? [])
      await this.#cluster.run('volume remove', volume, '--yes')
  }

  async containers({ name }: Project): Promise<readonly Container[]> {
    const { replicas } = await appStatus(this.#cluster, name)
    return replicas.map(({ service, state, note }) => {
      // An unhealthy replica has also failed, but the exit code in its note is that of its check.
      const code = state === 'failed' && !note.includes('health check') ? /exit code (\d+)/.exec(note)?.[1] : undefined
      return { service, exitCode: state === 'finished' ? 0 : code === undefined ? undefined : Number(code) }
    })
  }

  async isUnhealthy({ name }: Project, service: string): Promise<boolean> {
    const rows = (await this.#cluster.run('vm list')).split('\n')
    return rows.some(row => row.startsWith(`${name}.${service}.`) && row.includes('unhealthy'))
  }

  async logs({ name }: Project): Promise<readonly string[]> {
    const printed = await this.#cluster.run('app logs', name, '-o', 'json')
    return (JSON.parse(printed) as { items: Array<{ text: string }> }).items.map(({ text }) => text)
  }

  async exec({ name }: Project, service: string, command: readonly string[], input = ''): Promise<CommandResult> {
    const options = ['--data-dir', this.#cluster.living.dataDir, '--timeout', '60s']
    return await run(['app', 'exec', name, service, ...options, '--', ...command], undefined, { input })
  }

  async importImage(name: string, archive: string): Promise<void> {
    await this.#cluster.run('image import', name, archive)
  }
}
