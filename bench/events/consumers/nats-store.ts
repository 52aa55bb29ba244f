/**
 * Three servers of NATS on loopback, with a stream that has three replicas on files.
 *
 * Each process has a session of its own, like an agent or a role, as Linux divides a busy CPU between sessions first.
 */
import { fork, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { AckPolicy, DeliverPolicy, jetstream, jetstreamManager, StorageType } from '@nats-io/jetstream'
import { connect } from '@nats-io/transport-node'
import { type Cleanup, freePort, until } from '../../../test/rig/index.ts'
import { plainEnvironment, SERVER_PATH } from '../../measure/processes.ts'
import { BATCH_EVENTS, type EventStore } from './event-store.ts'

const STREAM = 'bench'
const READER = join(import.meta.dirname, './nats-reader.ts')

interface Server {
  readonly name: string
  readonly address: string
  readonly pid: number
}

async function startServers(cleanup: Cleanup, directory: string): Promise<readonly Server[]> {
  const places = await Promise.all(
    ['a', 'b', 'c'].map(async name => ({ name, port: await freePort(), route: `nats://127.0.0.1:${await freePort()}` }))
  )
  const routes = places.map(({ route }) => route).join()
  return places.map(({ name, port, route }) => {
    const child = spawn(
      'nats-server',
      [
        '--name',
        name,
        '--addr',
        '127.0.0.1',
        '--port',
        String(port),
        '--jetstream',
        '--store_dir',
        join(directory, name),
        '--cluster_name',
        'bench',
        '--cluster',
        route,
        '--routes',
        routes
      ],
      { stdio: 'ignore', detached: true, env: { PATH: SERVER_PATH } }
    )
    cleanup.add(() => child.kill('SIGKILL'))
    return { name, address: `127.0.0.1:${port}`, pid: child.pid ?? 0 }
  })
}

export async function startNatsStore(cleanup: Cleanup, directory: string): Promise<EventStore> {
  const servers = await startServers(cleanup, directory)
  const connections = await Promise.all(
    servers.map(({ address }) => until('NATS to listen', () => connect({ servers: address, reconnect: false })))
  )
  const api = await until('JetStream', () => connections[0] && jetstreamManager(connections[0], { timeout: 2_000 }))
  const stream = { name: STREAM, subjects: ['bench.*'], num_replicas: 3, storage: StorageType.File }
  const leader = await until('the stream', async () => (await api.streams.add(stream)).cluster?.leader)
  const toLeader = connections.find(({ info }) => info?.server_name === leader)
  const follower = servers.find(({ name }) => name !== leader)
  if (toLeader === undefined || follower === undefined) throw new Error(`the stream is led by the unknown ${leader}`)
  const writer = jetstream(toLeader, { timeout: 60_000 })
  return {
    name: 'NATS',
    pids: () => servers.map(({ pid }) => pid),
    append: (topic, orders) => Promise.all(orders.map(one => writer.publish(`bench.${topic}`, JSON.stringify(one)))),
    async startReader(reading) {
      const { name, topic } = reading
      // One acknowledgement covers a batch, as with a role, and the next batch does not wait for its replication.
      await until('the consumer', () =>
        api.consumers.add(STREAM, {
          durable_name: name,
          filter_subject: `bench.${topic}`,
          ack_policy: AckPolicy.All,
          max_ack_pending: 10 * BATCH_EVENTS,
          deliver_policy: topic === 'live' ? DeliverPolicy.New : DeliverPolicy.All
        })
      )
      const words = [follower.address, STREAM, JSON.stringify(reading)]
      const child = fork(READER, words, { detached: true, env: plainEnvironment() })
      const kill = cleanup.add(() => child.kill('SIGKILL'))
      await once(child, 'message', { signal: AbortSignal.timeout(60_000) })
      return async () => {
        kill()
        await api.consumers.delete(STREAM, name)
      }
    }
  }
}
