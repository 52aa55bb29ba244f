/** A cluster of one node as an `Engine`. Call `enterOwnNetwork` first. */

import { type CommandResult, type Site, until } from '../../rig/index.ts'
import type { SiteOptions } from '../../rig/site.ts'
import { appSite, appStatus } from '../../rig/steps/applications.ts'
import { type Container, type Engine, HOST, type Project, REGISTRY_PORT } from './engine.ts'

export async function startEngineSite(options: Pick<SiteOptions, 't' | 'cleanup'>): Promise<Site> {
  const site = appSite({ ...options, own: HOST.name })
  const registries = { [`127.0.0.1:${REGISTRY_PORT}`]: { plainHttp: true } }
  const config = JSON.stringify({ registries, keepRemovedDays: 0 })
  await site.init(HOST.name)
  await site.run('role enable hypervisor --on', HOST.name, '--config', config)
  await site.run('role enable hivemind-deployer')
  await site.run('node tag', HOST.name, 'zone=ams')
  await until('the role placement', async () => await site.run('volume list'))
  return site
}

export class Hivemind implements Engine {
  readonly #site: Site

  constructor(site: Site) {
    this.#site = site
  }

  async up({ name, file, variables }: Project): Promise<CommandResult> {
    const env = { ...variables, COMPOSE_PROJECT_NAME: name, BUILDAH_ISOLATION: 'chroot' }
    return await this.#site.try('apply --yes --builder buildah --wait 10m -f', file, { env })
  }

  async restart({ name }: Project, service: string): Promise<void> {
    await this.#site.run('app restart', name, service)
  }

  async down({ name }: Project): Promise<void> {
    await this.#site.run('app remove', name, '--yes')
  }

  async deleteVolumes({ name }: Project): Promise<void> {
    const listed = await this.#site.run('volume list')
    for (const volume of listed.match(new RegExp(`^${name}_\\S+`, 'gm')) ?? [])
      await this.#site.run('volume remove', volume, '--yes')
  }

  async containers({ name }: Project): Promise<readonly Container[]> {
    const { replicas } = await appStatus(this.#site, name)
    return replicas.map(({ service, state, note }) => {
      // An unhealthy replica has also failed, but the exit code in its note is that of its check.
      const code = state === 'failed' && !note.includes('health check') ? /exit code (\d+)/.exec(note)?.[1] : undefined
      return { service, exitCode: state === 'finished' ? 0 : code === undefined ? undefined : Number(code) }
    })
  }

  async isUnhealthy({ name }: Project, service: string): Promise<boolean> {
    const rows = (await this.#site.run('vm list')).split('\n')
    return rows.some(row => row.startsWith(`${name}.${service}.`) && row.includes('unhealthy'))
  }

  async logs({ name }: Project): Promise<readonly string[]> {
    const { items } = await this.#site.json<{ items: Array<{ text: string }> }>('app logs', name)
    return items.map(({ text }) => text)
  }

  async exec({ name }: Project, service: string, command: readonly string[], input = ''): Promise<CommandResult> {
    return await this.#site.try(`app exec ${name} ${service} --`, ...command, { input })
  }

  async importImage(name: string, archive: string): Promise<void> {
    await this.#site.run('image import', name, archive)
  }
}
