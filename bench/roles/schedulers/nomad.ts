/** Three Nomad servers that are also clients, and a `raw_exec` job. Each has a PID namespace, so it dies as a whole. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { runSystem, until } from '../../../test/rig/index.ts'
import { CACHE } from '../../../test/rig/programs/debian-packages.ts'
import { plainEnvironment } from '../../measure/processes.ts'
import { NODES, type Scheduler } from './scheduler.ts'

export const NOMAD_VERSION = '1.11.2'
const PREFIX = join(CACHE, `nomad-${NOMAD_VERSION}`)
const NOMAD = join(PREFIX, 'bin/nomad')

/** Downloads what the cache lacks, so call it before `enterOwnNetwork`. */
export function installNomad(): void {
  if (!existsSync(NOMAD))
    runSystem('micromamba', 'create', '-y', '-p', PREFIX, '-c', 'conda-forge', `nomad=${NOMAD_VERSION}`)
}

function portsOf(node: string): Readonly<Record<'http' | 'rpc' | 'serf', number>> {
  const http = 4_646 + 10 * (NODES as readonly string[]).indexOf(node)
  return { http, rpc: http + 1, serf: http + 2 }
}

const addressOf = (port: number): string => `127.0.0.1:${port}`

/** The settings that differ from the defaults keep Nomad from looking for anything outside. */
const configOf = (node: string, directory: string): object => ({
  name: node,
  data_dir: join(directory, node),
  bind_addr: '127.0.0.1',
  ports: portsOf(node),
  advertise: { http: '127.0.0.1', rpc: '127.0.0.1', serf: '127.0.0.1' },
  disable_update_check: true,
  consul: { auto_advertise: false, server_auto_join: false, client_auto_join: false },
  server: {
    enabled: true,
    bootstrap_expect: NODES.length,
    server_join: { retry_join: NODES.map(one => addressOf(portsOf(one).serf)), retry_interval: '1s' }
  },
  client: {
    enabled: true,
    network_interface: 'lo',
    options: { 'fingerprint.denylist': 'env_aws,env_gce,env_azure,env_digitalocean' }
  },
  plugin: { raw_exec: { config: { enabled: true } } }
})

function jobOf(markFile: string, node?: string): object {
  const script = `echo "$NODE $(date +%s%3N)" > ${markFile}; exec sleep 86400`
  // biome-ignore lint/suspicious/noTemplateCurlyInString: Nomad fills in this variable.
  const Env = { NODE: '${node.unique.name}' }
  const task = { Name: 'program', Driver: 'raw_exec', Env, Config: { command: '/bin/sh', args: ['-c', script] } }
  const Affinities = node === undefined ? [] : [{ LTarget: Env.NODE, Operand: '=', RTarget: node, Weight: 100 }]
  return { Job: { ID: 'program', Affinities, TaskGroups: [{ Name: 'program', Tasks: [task] }] } }
}

async function ask<Answer>(path: string, node = 'a'): Promise<Answer> {
  const answer = await fetch(`http://${addressOf(portsOf(node).http)}/v1/${path}`)
  if (!answer.ok) throw new Error(`Nomad answered ${path} with ${answer.status}`)
  return (await answer.json()) as Answer
}

async function awaitNodes(via: string): Promise<void> {
  await until('the nodes of Nomad', async () => {
    const nodes = await ask<ReadonlyArray<{ Status: string }>>('nodes', via)
    const { Healthy } = await ask<{ Healthy: boolean }>('operator/autopilot/health', via)
    return Healthy && nodes.filter(({ Status }) => Status === 'ready').length === NODES.length
  })
}

export async function startNomad(): Promise<Scheduler> {
  const directory = mkdtempSync(join(tmpdir(), 'nomad-'))
  const markFile = join(directory, 'mark')
  const agents = new Map<string, ChildProcess>()
  const type = async (...words: readonly string[]): Promise<void> =>
    void (await promisify(execFile)(NOMAD, words, { env: plainEnvironment() }))

  function launch(node: string): void {
    const file = join(directory, `${node}.json`)
    writeFileSync(file, JSON.stringify(configOf(node, directory)))
    const words = ['--pid', '--fork', '--kill-child', '--mount-proc', NOMAD, 'agent', '-config', file]
    agents.set(node, spawn('unshare', words, { stdio: 'ignore', env: plainEnvironment() }))
  }

  async function cutPower(node: string): Promise<void> {
    const agent = agents.get(node)
    agents.delete(node)
    if (agent?.kill('SIGKILL')) await once(agent, 'exit')
  }

  async function run(node?: string): Promise<void> {
    const file = join(directory, 'job.json')
    writeFileSync(file, JSON.stringify(jobOf(markFile, node)))
    await type('job', 'run', '-detach', '-json', file)
  }

  for (const node of NODES) launch(node)
  await awaitNodes('a')
  return {
    name: 'Nomad',
    markFile,
    listing: { name: 'Nomad', command: NOMAD, args: ['node', 'status'] },
    ownsProcess: name => name === 'nomad',
    run,
    runOn: run,
    async remove() {
      await type('job', 'stop', '-detach', '-purge', 'program')
      await until('the end of the job', async () =>
        (await ask<ReadonlyArray<{ ClientStatus: string }>>('allocations')).every(one => one.ClientStatus !== 'running')
      )
    },
    async leader() {
      const address = await until('a leader', async () => await ask<string>('status/leader'))
      return NODES.find(node => addressOf(portsOf(node).rpc) === address) ?? ''
    },
    cutPower,
    async boot(node) {
      launch(node)
      await awaitNodes(node)
    },
    async stop() {
      await Promise.all([...agents.keys()].map(cutPower))
      rmSync(directory, { recursive: true, force: true, maxRetries: 10 })
    }
  }
}
