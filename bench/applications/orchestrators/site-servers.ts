/** A server full of small sites, under hivemind or under Docker Swarm. Call `enterOwnNetwork` first. */
import { once } from 'node:events'
import { statfsSync, writeFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { Docker } from '../../../test/docker/engines/docker.ts'
import { HOST } from '../../../test/docker/engines/engine.ts'
import { type Cleanup, runSystem, type Site, until } from '../../../test/rig/index.ts'
import { powerOff } from '../../../test/rig/steps/applications.ts'
import { applyFile, importIntoSwarm, installSwarm, POLL_MS, type Service, startNode } from './orchestrators.ts'

/** The bench must run on this host, because Swarm has no proxy here through which another one could reach the sites. */
export const SWARM_HOST = 'c'
const ANSWER_MS = 1_000
const SERVING = { pollMs: 250, deadlineMs: 900_000 } as const

export interface Website {
  readonly name: string
  readonly version: number
}

export interface SiteServer {
  /** A file that stands for the network namespace of its processes. */
  readonly namespace: string
  /** A folder on the file system that has its images, containers and volumes. */
  disk: () => string
  /** Resolves when the orchestrator says that the deployment is complete. */
  deploy: (site: Website) => Promise<void>
  /** Request the pages of at least these sites. */
  pages: (sites: readonly Website[]) => Promise<readonly string[]>
  /** End all its processes, mounts, devices and firewall rules. */
  powerOff: () => Promise<void>
  boot: () => Promise<void>
}

const serve = (setup: string, folder: string): readonly string[] => [
  'sh',
  '-c',
  `trap "exit 0" TERM; ${setup}; httpd -f -p 80 -h ${folder} & wait`
]

/** The page has the version from the web service, and the name from the store's volume. So both must work. */
const PAGE_SCRIPT = '#!/bin/sh\\necho "\\r"; echo $$(wget -q -O - http://store/) $$VERSION'
const pageOf = ({ name, version }: Website): string => `${name} ${version}\n`

/** @returns its path */
function writeComposeFile(directory: string, { name, version }: Website, image = 'box'): string {
  const file = join(directory, `${name}.yaml`)
  const script = '/cgi-bin/index.cgi'
  const web = {
    image,
    command: serve(`mkdir -p /cgi-bin; printf '${PAGE_SCRIPT}' > ${script}; chmod +x ${script}`, '/'),
    environment: { VERSION: String(version) },
    deploy: { endpoint_mode: 'dnsrr', update_config: { order: 'start-first' } },
    'x-hivemind': { route: `${name}.test`, port: 80 }
  }
  const store = {
    image,
    command: serve(`echo ${name} > /data/index.html`, '/data'),
    volumes: ['data:/data'],
    deploy: { endpoint_mode: 'dnsrr' }
  }
  writeFileSync(file, JSON.stringify({ version: '3.8', services: { web, store }, volumes: { data: {} } }))
  return file
}

/** @returns an empty text if nothing answers */
async function requestPage(address: string, host = address): Promise<string> {
  try {
    const request = get({ host: address, headers: { host }, agent: false, signal: AbortSignal.timeout(ANSWER_MS) })
    const [response] = (await once(
      request.on('error', () => {}),
      'response'
    )) as [IncomingMessage]
    return await text(response)
  } catch {
    return ''
  }
}

/** Wait until each site has answered with its own page. */
export async function untilServing(server: SiteServer, sites: readonly Website[]): Promise<void> {
  let waiting = sites
  await until(
    'all sites to serve',
    async () => {
      const pages = await server.pages(waiting)
      waiting = waiting.filter(site => !pages.includes(pageOf(site)))
      if (waiting.length === 0) return true
      await delay(SERVING.pollMs)
      throw new Error(`no page from ${waiting.map(({ name }) => name).join(', ')}`)
    },
    SERVING.deadlineMs
  )
}

/** What is reserved counts as used. */
export function usedMiB(server: SiteServer): number {
  runSystem('sync', '--file-system', server.disk())
  const { blocks, bfree, bsize } = statfsSync(server.disk())
  return ((blocks - bfree) * bsize) / 2 ** 20
}

export async function startHivemindServer(cluster: Site, image: string): Promise<SiteServer> {
  const fleet = cluster
  const { network } = fleet
  const directory = await startNode(cluster, image)
  return {
    namespace: network.namespaceFile(HOST.name),
    disk: () => directory,
    deploy: async site => await applyFile(cluster, site.name, writeComposeFile(fleet.directory, site)),
    pages: async sites => await Promise.all(sites.map(({ name }) => requestPage(HOST.address, `${name}.test`))),
    powerOff: async () => await powerOff(cluster, HOST.name, directory),
    boot: async () => await fleet.node(HOST.name).start()
  }
}

interface Bridge {
  readonly Containers: Readonly<Record<string, { readonly IPv4Address: string }>>
}

export async function startSwarmServer({ network }: Site, image: string, cleanup: Cleanup): Promise<SiteServer> {
  const host = { network, name: SWARM_HOST }
  const docker = await Docker.start(cleanup, { root: installSwarm(), storage: 'overlay2', host })
  await docker.command('swarm', 'init', '--advertise-addr', network.ip(SWARM_HOST))
  const imageId = await importIntoSwarm(docker, image)
  return {
    namespace: network.namespaceFile(SWARM_HOST),
    disk: () => docker.dataRoot,
    deploy: async site => await deployStack(docker, site, imageId),
    async pages(sites) {
      const { Containers } = (await docker.get('/networks/docker_gwbridge')) as Bridge
      const query = filter({ name: sites.map(({ name }) => `${name}_web`) })
      const running = (await docker.get(`/containers/json?${query}`)) as ReadonlyArray<{ readonly Id: string }>
      const addresses = running.flatMap(({ Id }) => Containers[Id]?.IPv4Address.split('/')[0] || [])
      return await Promise.all(addresses.map(address => requestPage(address)))
    },
    powerOff: async () => await network.resetHost(SWARM_HOST),
    boot: async () => await docker.startDaemon()
  }
}

const filter = (fields: object): string => `filters=${encodeURIComponent(JSON.stringify(fields))}`

async function deployStack(docker: Docker, site: Website, image: string): Promise<void> {
  const { name, version } = site
  const file = writeComposeFile(docker.directory, site, image)
  await docker.command('stack', 'deploy', '--resolve-image=never', '--compose-file', file, name)
  const query = filter({ label: [`com.docker.stack.namespace=${name}`] })
  await until(`version ${version} of ${name}`, async () => {
    await delay(POLL_MS)
    const services = (await docker.get(`/services?status=true&${query}`)) as readonly Service[]
    // Each change of a service clears the status of its previous update.
    const updates = services.flatMap(({ UpdateStatus }) => UpdateStatus?.State ?? [])
    return (
      services.every(({ ServiceStatus }) => ServiceStatus.RunningTasks === 1) &&
      updates.every(state => state === 'completed') &&
      (version === 1 || updates.length > 0)
    )
  })
}
