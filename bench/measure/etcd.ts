/** Starts and controls etcd servers on loopback. */
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, isAlive, until } from '../../test/rig/index.ts'
import type { Cluster } from './clusters.ts'
import { plainEnvironment } from './processes.ts'
import type { Target } from './writer.ts'

export interface EtcdCluster extends Cluster {
  addMember(name: string): Promise<AddedMember>
}
export interface AddedMember {
  remove(): Promise<void>
}

interface ServerAddress {
  readonly name: string
  /** Port for clients. */
  readonly port: number
  /** Port for other servers. */
  readonly peerPort: number
}

interface Server extends ServerAddress {
  readonly args: readonly string[]
  child: ChildProcess | null
}

/**
 * Start servers and wait for their leader.
 *
 * @param args - additional arguments of each server
 */
export async function startEtcd(name: string, args: readonly string[], members = 3): Promise<EtcdCluster> {
  const directory = mkdtempSync(join(tmpdir(), 'etcd-'))
  const names = Array.from({ length: members }, (_, at) => String.fromCharCode(97 + at))
  const addresses = await Promise.all(names.map(allocateAddress))
  const servers = addresses.map(
    (address): Server => ({
      ...address,
      child: null,
      args: [...argsOf(address, join(directory, address.name), addresses), ...args]
    })
  )
  for (const server of servers) start(server)
  const cluster = clusterOf(name, servers, directory)
  await cluster.waitForLeader()
  return { ...cluster, addMember: server => addMember(servers, server, directory) }
}

/** Add a server as `etcdctl member add` does, start it, and wait until it has caught up. */
async function addMember(servers: readonly Server[], name: string, directory: string): Promise<AddedMember> {
  const [first] = servers
  if (first === undefined) throw new Error('there is no etcd server')
  const { raftAppliedIndex } = await call<MaintenanceStatus>(first, 'maintenance/status', {})
  const address = await allocateAddress(name)
  const args = [...argsOf(address, join(directory, name), [...servers, address]), '--initial-cluster-state', 'existing']
  const added = await call<{ member: { ID: string } }>(first, 'cluster/member/add', {
    peerURLs: [urlOf(address.peerPort)]
  })
  const server: Server = { ...address, args, child: null }
  start(server)
  await until(`${name} to catch up`, async () => {
    const status = await call<MaintenanceStatus>(server, 'maintenance/status', {})
    return Number(status.raftAppliedIndex) >= Number(raftAppliedIndex)
  })
  return {
    remove: async () => {
      await call(first, 'cluster/member/remove', { ID: added.member.ID })
      server.child?.kill('SIGKILL')
      await until(`the end of ${name}`, async () => !isAlive(server.child?.pid ?? 0))
    }
  }
}

async function allocateAddress(name: string): Promise<ServerAddress> {
  return { name, port: await freePort(), peerPort: await freePort() }
}

const urlOf = (port: number): string => `http://127.0.0.1:${port}`

/** @param all - addresses of all servers, including this one */
const argsOf = (
  { name, port, peerPort }: ServerAddress,
  directory: string,
  all: readonly ServerAddress[]
): readonly string[] => [
  '--name',
  name,
  '--data-dir',
  directory,
  '--log-level',
  'error',
  '--listen-client-urls',
  urlOf(port),
  '--advertise-client-urls',
  urlOf(port),
  '--listen-peer-urls',
  urlOf(peerPort),
  '--initial-advertise-peer-urls',
  urlOf(peerPort),
  '--initial-cluster',
  all.map(one => `${one.name}=${urlOf(one.peerPort)}`).join(',')
]

function clusterOf(name: string, servers: readonly Server[], directory: string): Cluster {
  const find = (member: string): Server => {
    const found = servers.find(server => server.name === member)
    if (found === undefined) throw new Error(`there is no etcd server "${member}"`)
    return found
  }
  return {
    name,
    targets: servers.map(targetOf),
    monitorDirectory: null,
    waitForLeader: () => until(`${name} to agree on a leader`, () => leaderOf(servers)),
    term: async () => Math.max(...(await statusesOf(servers)).map(({ raftTerm }) => Number(raftTerm))),
    addressOf: member => ({ product: 'etcd', address: `127.0.0.1:${find(member).port}` }),
    pid: member => find(member).child?.pid ?? 0,
    start: async member => start(find(member)),
    async stop() {
      for (const { child } of servers) child?.kill('SIGKILL')
      await until('the end of etcd', async () => servers.every(({ child }) => !isAlive(child?.pid ?? 0)))
      rmSync(directory, { recursive: true, force: true })
    }
  }
}

function start(server: Server): void {
  server.child = spawn('etcd', server.args, { stdio: 'ignore', env: plainEnvironment() })
}

/** etcd's gateway takes JSON over HTTP, with bytes as base64. */
const targetOf = ({ name, port }: Server): Target => ({
  name,
  request: { host: '127.0.0.1', port, path: '/v3/kv/put' },
  body: number => JSON.stringify({ key: base64(`bench/${number % 1_000}`), value: base64(`value ${number}`) }),
  isAcknowledged: () => true
})

const base64 = (text: string): string => Buffer.from(text).toString('base64')

interface MaintenanceStatus {
  readonly header: { readonly member_id: string }
  readonly leader?: string
  readonly raftAppliedIndex: string
  readonly raftTerm: string
}

/** Call etcd's gateway. @throws {Error} when it answers with an error */
async function call<Answer>({ port }: ServerAddress, method: string, body: unknown): Promise<Answer> {
  const answer = await fetch(`${urlOf(port)}/v3/${method}`, {
    method: 'POST',
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(10_000)
  })
  if (!answer.ok) throw new Error(`etcd answered ${method} with ${answer.status}: ${await answer.text()}`)
  return (await answer.json()) as Answer
}

const statusesOf = (servers: readonly Server[]): Promise<readonly MaintenanceStatus[]> =>
  Promise.all(servers.map(server => call<MaintenanceStatus>(server, 'maintenance/status', {})))

/** Name of the leader; null while the servers disagree. */
async function leaderOf(servers: readonly Server[]): Promise<string | null> {
  const statuses = await statusesOf(servers)
  const leader = statuses[0]?.leader ?? '0'
  const at = statuses.findIndex(({ header }) => header.member_id === leader)
  return statuses.every(status => status.leader === leader) ? (servers[at]?.name ?? null) : null
}
