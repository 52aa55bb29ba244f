/**
 * A site for applications: the hosts a, b and c with a network each, and this process as a fourth host that sends
 * requests. Call `enterOwnNetwork` first.
 *
 * Creates network namespaces as root; starts runc, nginx and buildah.
 */
import { type AppStatus, DEPLOYER, type RunStatus } from '@hivemind/contracts'
import type { Rollout } from '../../../packages/roles/deployer/src/client/rollout/result.ts'
import { skip as lacksNginx } from '../../../packages/roles/nginx/test/nginx.ts'
import { unavailable } from '../cleanup.ts'
import type { CommandResult } from '../commands.ts'
import { cutsBetween } from '../hosts/network.ts'
import { containersBelow, endContainers, unmountBelow } from '../processes.ts'
import { type NetworkOptions, Site, type SiteOptions } from '../site.ts'

export const HOSTS = ['a', 'b', 'c'] as const
const OWN = 'client'

export const appsUnavailable = (): string | false =>
  unavailable('ip', 'nft', 'nsenter', 'busybox', 'runc', 'conmon', 'dnsmasq', 'buildah', 'mkfs.ext4') || lacksNginx

interface Options extends Pick<SiteOptions, 't' | 'cleanup' | 'timeout'>, Omit<NetworkOptions, 'hosts'> {
  /** The program of another checkout. */
  readonly hivemind?: string | undefined
}

/** It has no nodes yet. */
export function appSite({ own = OWN, routers, hivemind, ...options }: Options): Site {
  const network = { hosts: [...HOSTS, OWN], own, routers }
  const site = new Site({ timeout: '60s', ...options, network, each: () => ({ hivemind }) })
  const storage = site.path('storage')
  const settings = `[storage]\ndriver = "vfs"\ngraphroot = "${storage}"\nrunroot = "${storage}-run"\n`
  site.commandEnv['CONTAINERS_STORAGE_CONF'] = site.write('storage.conf', settings) // For the images of buildah.
  return site
}

/** The addresses of the balancers. */
export const balancersOf = (site: Site): readonly string[] => HOSTS.map(host => site.network.ip(host))

export interface Applied extends CommandResult {
  readonly rollout: Rollout
}

/** @throws when the command shows no rollout */
export async function applyFile(
  site: Site,
  file: string,
  words: readonly string[] = [],
  on = site.living.name
): Promise<Applied> {
  const wait = words.includes('--wait') ? [] : ['--wait', '3m']
  const result = await site.node(on).try('apply --builder buildah -o json -f', file, ...wait, ...words)
  if (result.stdout === '') throw new Error(`apply: exit ${result.code}\n${result.stderr}`)
  return { ...result, rollout: (JSON.parse(result.stdout) as { item: Rollout }).item }
}

async function askDeployer<Answer>(site: Site, ask: string, input: Record<string, string>): Promise<Answer> {
  const reply = await site.living.client.askRole({ role: DEPLOYER, ask, input, reads: true })
  return (reply.type === 'reply' ? reply.reply.item.answer : null) as Answer
}

export const appStatus = (site: Site, name: string): Promise<AppStatus> => askDeployer(site, 'app-show', { name })

/** The newest first. */
export const jobRuns = (site: Site, name: string, service: string): Promise<readonly RunStatus[]> =>
  askDeployer(site, 'app-runs', { name, service })

/** The directories of the containers that run, on one node or on all. */
export const containersOf = (site: Site, host = ''): readonly string[] => containersBelow(site.path(host))

/** The other nodes cannot reach a node, while clients still can. */
export function isolate(site: Site, host: string): void {
  site.network.cut(cutsBetween([host], HOSTS))
}

/** A node loses its network, its agent and its containers. */
export async function loseNode(site: Site, host: string): Promise<void> {
  site.network.cut(cutsBetween([host], [...HOSTS, OWN]))
  await site.node(host).kill()
  endContainers(containersOf(site, host))
}

export async function bringBack(site: Site, host: string): Promise<void> {
  site.network.cut([])
  await site.node(host).start()
}

/**
 * A node loses its processes, mounts, devices and rules. No container leaves an exit code.
 *
 * @param guests - the directory of its hypervisor, in that of the site
 */
export async function powerOff(site: Site, host: string, guests: string): Promise<void> {
  const bundles = containersBelow(guests)
  await site.node(host).kill()
  site.network.replaceHost(host)
  endContainers(bundles)
  unmountBelow(guests)
}
