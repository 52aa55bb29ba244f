/** The shapes of load under which a cluster is compared with etcd. A ratio holds only for the shape that it names. */

export interface Load {
  /** As `--loads` takes it. */
  readonly name: string
  readonly text: string
  /** Requests in flight, over all clients. */
  readonly inFlight: number
  /** Each client has its own connection. */
  readonly clients: number
  /** `native` is `@hivemind/api`, or gRPC for etcd. `http` is JSON over HTTP/1.1, for etcd through its gateway. */
  readonly protocol: 'native' | 'http'
  /** Operations in each request. */
  readonly batch: number
  /** Whether the clients talk to a follower, which passes their writes on, instead of the leader. */
  readonly throughFollower?: true
}

const ONE_CLIENT = { clients: 1, protocol: 'native', batch: 1 } as const

const NAMED: readonly Load[] = [
  { ...ONE_CLIENT, name: 'clients', text: '64 independent clients', inFlight: 64, clients: 64 },
  {
    ...ONE_CLIENT,
    name: 'http',
    text: '64 independent clients over HTTP',
    inFlight: 64,
    clients: 64,
    protocol: 'http'
  },
  { ...ONE_CLIENT, name: 'follower', text: '64 in flight through a follower', inFlight: 64, throughFollower: true },
  { ...ONE_CLIENT, name: 'batch', text: 'one client, batches or transactions of 100', inFlight: 1, batch: 100 }
]

/** A number stands for one client with that many calls in flight. @throws {Error} for an unknown name */
export function loadOf(name: string): Load {
  if (/^[1-9]\d*$/.test(name))
    return { ...ONE_CLIENT, name, text: `one client, ${name} in flight`, inFlight: Number(name) }
  const load = NAMED.find(one => one.name === name)
  if (load !== undefined) return load
  throw new Error(`there is no load "${name}"; expected a number, or one of ${NAMED.map(one => one.name).join(', ')}`)
}
