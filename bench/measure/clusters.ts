/** Clusters to measure, ours or etcd's: their members, processes and leader. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { PATHS } from '@hivemind/api/internal'
import { type Node, Site, until } from '../../test/rig/index.ts'
import { type OldRelease, oldRelease } from '../../test/rig/old-release.ts'
import type { MemberAddress } from './operations.ts'
import { MONITOR_MODULE } from './profiling/event-loop-monitor.ts'
import { enableShippedRoles, stopWithRoles } from './shipped-roles.ts'
import type { Target } from './writer.ts'

const NOT_BUNDLED = fileURLToPath(new URL('../../packages/node/agent/dist/main.js', import.meta.url))

/** Name of the cluster in which all shipped roles are enabled. */
export const WITH_ROLES = 'hivemind with roles'

/** Long, since agents may be starved. */
const STATUS_DEADLINE = { deadlineMs: 30_000 }

export interface Cluster {
  readonly name: string
  readonly targets: readonly Target[]
  /** Directory for the results of `event-loop-monitor.ts`; null for clusters without it. */
  readonly monitorDirectory: string | null
  /** Wait until all members are up and agree on the leader. @returns its name */
  waitForLeader(): Promise<string>
  /** The highest term of all members: each election begins a new one. */
  term(): Promise<number>
  addressOf(member: string): MemberAddress
  pid(member: string): number
  /** Start a member again after it was killed. */
  start(member: string): Promise<void>
  stop(): Promise<void>
}

export interface MonitoredOptions {
  readonly voters?: number
  /** Directory for CPU profiles. */
  readonly profiles?: string | undefined
  /** Commit of an earlier release, whose agents and client are measured instead of today's. */
  readonly release?: string
  readonly withRoles?: boolean
}

/**
 * Start voters with an event loop monitor.
 *
 * They run in the session of the caller, like those of etcd, since Linux divides a busy CPU between sessions first.
 */
export async function startMonitored(options: MonitoredOptions = {}): Promise<Cluster> {
  const { voters = 3, profiles, release, withRoles = false } = options
  const old = release === undefined ? undefined : requireRelease(release)
  const monitorDirectory = mkdtempSync(join(tmpdir(), 'monitor-'))
  const site = new Site({ each: () => (old === undefined ? {} : { hivemind: old.hivemind }) })
  const agents = await site.voters(voters)
  const launch = monitoredLaunch(site.a, monitorDirectory)
  if (profiles !== undefined) {
    launch.program = NOT_BUNDLED // So that profiles show the packages.
    Object.assign(launch.env, { HIVEMIND_PROFILE: profiles })
  }
  for (const { name } of agents) {
    await site.node(name).restart(launch)
  }
  if (withRoles) await enableShippedRoles(site)
  const cluster = clusterOf(site, agents)
  return {
    ...cluster,
    name: release ?? (withRoles ? WITH_ROLES : cluster.name),
    monitorDirectory,
    addressOf: name => ({ ...cluster.addressOf(name), ...(old === undefined ? {} : { checkout: old.root }) }),
    start: name => site.node(name).start(launch),
    async stop() {
      if (withRoles) await stopWithRoles(site)
      await site.stop()
      rmSync(monitorDirectory, { recursive: true, force: true })
    }
  }
}

/** The options that start an agent again as it runs now, but with an event loop monitor that writes to a directory. */
export function monitoredLaunch({ pid }: Node, monitorDirectory: string) {
  const { program, env } = commandOf(pid)
  return {
    detached: false,
    env: { ...env, NODE_OPTIONS: `--import=${MONITOR_MODULE}`, HIVEMIND_MONITOR: monitorDirectory },
    program
  }
}

/** The program and the environment that the command line has chosen for an agent. They differ between releases. */
function commandOf(pid: number): { readonly program: string; readonly env: NodeJS.ProcessEnv } {
  const read = (file: string): string[] => readFileSync(`/proc/${pid}/${file}`, 'utf8').split('\0')
  const words = read('cmdline')
  const env = Object.fromEntries(
    read('environ')
      .filter(Boolean)
      .map(pair => pair.split(/=(.*)/s, 2))
  )
  return { program: words[words.indexOf('run') - 1] ?? '', env }
}

/**
 * Start three voters with default settings in the session of the caller. Linux first divides a busy CPU between
 * sessions, so only there do the priorities of other processes matter.
 *
 * @param env - additional environment variables of the agents
 */
export async function startInSession(env: NodeJS.ProcessEnv): Promise<Cluster> {
  const site = new Site({ env })
  const options = { detached: false }
  const agents = await site.voters(3)
  for (const { name } of agents) {
    await site.node(name).restart(options)
  }
  return { ...clusterOf(site, agents), start: name => site.node(name).start(options) }
}

/** Start three voters with default settings. @param env - additional environment variables of the agents */
export async function startHivemind(env: NodeJS.ProcessEnv = {}): Promise<Cluster> {
  const site = new Site({ env })
  return clusterOf(site, await site.voters(3))
}

/** Start three voters of an earlier release with its default settings. */
export async function startRelease(commit: string): Promise<Cluster> {
  const { hivemind } = requireRelease(commit)
  const site = new Site({ each: () => ({ hivemind }) })
  const cluster = clusterOf(site, await site.voters(3))
  const commands = new Map(cluster.targets.map(({ name }) => [name, commandOf(cluster.pid(name))]))
  return { ...cluster, name: commit, start: name => site.node(name).start(commands.get(name)) }
}

/** The release that `--before` names, which is built when it is first used. */
export function requireRelease(commit: string): OldRelease {
  const old = oldRelease(commit)
  if (old === null) throw new Error(`the history of this checkout has no commit ${commit}`)
  return old
}

function clusterOf(site: Site, agents: readonly Node[]): Cluster {
  return {
    name: 'hivemind',
    targets: agents.map(targetOf),
    monitorDirectory: null,
    waitForLeader: async () => {
      await until('all agents to answer', async () => {
        for (const { client } of agents) await client.status({ deadlineMs: 2_000 })
        return true
      })
      return (await site.leader()).name
    },
    term: async () =>
      Math.max(...(await Promise.all(agents.map(async ({ client }) => (await client.status(STATUS_DEADLINE)).term)))),
    addressOf: name => ({ product: 'hivemind', address: `${site.node(name).dataDir}/agent.sock` }),
    pid: name => site.node(name).pid,
    start: name => site.node(name).start(),
    stop: () => site.stop()
  }
}

const targetOf = ({ name, dataDir }: Node): Target => ({
  name,
  request: { socketPath: `${dataDir}/agent.sock`, path: PATHS['log-append'].path, headers: { host: 'agent' } },
  body: number => JSON.stringify({ events: [{ type: 'bench.write', payload: { number } }] }),
  isAcknowledged: answer => answer.includes('"appended"')
})
