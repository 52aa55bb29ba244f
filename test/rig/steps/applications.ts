/**
 * Three voters with a network of their own each, for applications, and this process as a fourth host that sends
 * requests. Call `enterOwnNetwork` first.
 *
 * Creates network namespaces as root; starts agents, runc, nginx and buildah.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type AppStatus, DEPLOYER, type RunStatus } from '@hivemind/contracts'
import { commandLineOf, processIds, sendSignal } from '@hivemind/system'
import type { Rollout } from '../../../packages/roles/deployer/src/client/rollout/result.ts'
import { skip as lacksNginx } from '../../../packages/roles/nginx/test/nginx.ts'
import { type Cleanup, runSystem, unavailable } from '../cleanup.ts'
import { type Agent, type CommandResult, expectOk, Fleet, until } from '../fleet.ts'
import { Network } from '../hosts/network.ts'
import type { Router } from '../hosts/nat-router.ts'

export const HOSTS = ['a', 'b', 'c'] as const
const OWN = 'client'

export const appsUnavailable = (): string | false =>
  unavailable('ip', 'nft', 'nsenter', 'busybox', 'runc', 'conmon', 'dnsmasq', 'buildah', 'mkfs.ext4') || lacksNginx

export interface Applied extends CommandResult {
  readonly rollout: Rollout
}

export class AppHosts {
  readonly network: Network
  readonly fleet: Fleet
  /** For commands: buildah keeps its images in the directory of the fleet. */
  readonly env: NodeJS.ProcessEnv

  /**
   * @param own - the host on which this process runs
   * @param hivemind - the program of another checkout
   * @param routers - put some hosts behind NAT
   */
  constructor(cleanup: Cleanup, own = OWN, hivemind?: string, routers: readonly Router[] = []) {
    this.network = new Network(cleanup, [...HOSTS, OWN], own, routers)
    this.fleet = new Fleet({}, name => ({
      address: this.network.address(name),
      prefix: this.network.prefix(name),
      ...(hivemind && { hivemind })
    }))
    const storage = join(this.fleet.directory, 'storage')
    writeFileSync(
      `${storage}.conf`,
      `[storage]\ndriver = "vfs"\ngraphroot = "${storage}"\nrunroot = "${storage}-run"\n`
    )
    this.env = { CONTAINERS_STORAGE_CONF: `${storage}.conf` }
    cleanup.add(() => this.#end())
  }

  static behind(cleanup: Cleanup, routers: readonly Router[]): AppHosts {
    return new AppHosts(cleanup, OWN, undefined, routers)
  }

  /** Addresses of the balancers. */
  get addresses(): readonly string[] {
    return HOSTS.map(host => this.network.ip(host))
  }

  get living(): Agent {
    const found = [...this.fleet.agents.values()].find(({ pid }) => pid !== 0)
    if (found === undefined) throw new Error('no agent runs')
    return found
  }

  async run(words: readonly string[], on = this.living.name, input = ''): Promise<CommandResult> {
    return await this.fleet.run(on, [...words, '--timeout', '60s'], { env: this.env, input })
  }

  /** @returns its output @throws when it fails */
  async hivemind(...words: readonly string[]): Promise<string> {
    return expectOk(await this.run(words)).stdout
  }

  /** @throws when it shows no rollout */
  async apply(file: string, words: readonly string[] = [], on = this.living.name): Promise<Applied> {
    const result = await this.run(
      ['apply', '-f', file, '--builder', 'buildah', '--wait', '3m', '-o', 'json', ...words],
      on
    )
    if (result.stdout === '') throw new Error(`apply: exit ${result.code}\n${result.stderr}`)
    return { ...result, rollout: (JSON.parse(result.stdout) as { item: Rollout }).item }
  }

  async status(name: string): Promise<AppStatus> {
    const reply = await this.living.client.askRole({ role: DEPLOYER, ask: 'app-show', input: { name }, reads: true })
    return (reply.type === 'reply' ? reply.reply.item.answer : null) as unknown as AppStatus
  }

  /** The newest first. */
  async runs(name: string, service: string): Promise<readonly RunStatus[]> {
    const input = { name, service }
    const reply = await this.living.client.askRole({ role: DEPLOYER, ask: 'app-runs', input, reads: true })
    return (reply.type === 'reply' ? reply.reply.item.answer : null) as unknown as RunStatus[]
  }

  async holder(role: string): Promise<Agent> {
    return await until(`a holder of ${role}`, async () => {
      const {
        item: { holding }
      } = await this.living.client.call('role-show', { params: { name: role } })
      return holding.map(({ name }) => this.fleet.agent(name)).find(({ pid }) => pid !== 0)
    })
  }

  /** The directories of the containers that run, on one node or on all. */
  containers(host = ''): readonly string[] {
    const below = `--bundle=${join(this.fleet.directory, host)}/`
    return processIds()
      .flatMap(pid => commandLineOf(pid).filter(word => word.startsWith(below)))
      .map(word => word.slice('--bundle='.length))
  }

  /** The other nodes cannot reach a node, while clients still can. */
  partition(host: string): void {
    this.network.cut(
      HOSTS.filter(other => other !== host).flatMap(other => [
        [host, other],
        [other, host]
      ])
    )
  }

  /** A node loses its network, its agent and its containers. */
  async lose(host: string): Promise<void> {
    this.network.cut(
      [...HOSTS, OWN]
        .filter(other => other !== host)
        .flatMap(other => [
          [host, other],
          [other, host]
        ])
    )
    await this.fleet.kill(host)
    this.#endContainers(this.containers(host))
  }

  async bringBack(host: string): Promise<void> {
    this.network.cut([])
    await this.fleet.start(host)
  }

  /**
   * A node loses its processes, mounts, devices and rules. No container leaves an exit code.
   *
   * @param guests - the directory of its hypervisor, in that of the fleet
   */
  async powerOff(host: string, guests: string): Promise<void> {
    const bundles = this.containers().filter(bundle => bundle.startsWith(`${guests}/`))
    await this.fleet.kill(host)
    this.network.replaceHost(host)
    this.#endContainers(bundles)
    unmountBelow(guests)
  }

  #endContainers(bundles: readonly string[]): void {
    for (const bundle of bundles) {
      const runc = ['runc', '--root', join(bundle, 'runc')]
      try {
        for (const name of runSystem(...runc, 'list', '--quiet').match(/\S+/g) ?? [])
          runSystem(...runc, 'delete', '--force', name)
      } catch {
        /* It has ended. */
      }
    }
  }

  /** Containers, resolvers and nginx outlive their agents. */
  #end(): void {
    for (const { pid, client } of this.fleet.agents.values()) {
      client.close()
      if (pid !== 0) sendSignal(pid, 'SIGKILL')
    }
    this.#endContainers(this.containers())
    this.network.killProcesses()
    unmountBelow(this.fleet.directory)
    this.fleet.killAll()
  }
}

function unmountBelow(directory: string): void {
  const points = readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .map(line => line.split(' ')[4] ?? '')
  for (const point of points.filter(point => point.startsWith(`${directory}/`)).reverse())
    runSystem('umount', '--lazy', point)
}
