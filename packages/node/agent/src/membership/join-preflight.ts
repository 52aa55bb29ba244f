/**
 * Join preflight: checks each step of a join with the given peers (name, TCP connection, handshake, what the cluster
 * would answer), without changing anything. It uses a temporary identity and does not spend a token.
 */
import { lookup } from 'node:dns/promises'
import { connect } from 'node:net'
import { decodeJoinToken, tokenProof } from '@hivemind/api/internal'
import { clusterId, type ErrorDetails, HivemindError, type NodeId, nodeId } from '@hivemind/base'
import type { PreflightMessage, PreflightReply } from '@hivemind/kernel'
import { createIdentity, type JoinFrame, libp2pNet, type Net, type NetEvents, splitAddress } from '@hivemind/net'
import { decodeJoinReply } from '@hivemind/wire'
import { chooseAddresses } from '../addresses/node-addresses.ts'
import { errorOf } from '../errors.ts'
import { VERSION } from '../version.ts'
import { joinFrame } from './token-signature.ts'

const TIMEOUT_MS = 5_000

/** Network handlers that ignore everything, for a program that only sends requests. */
export const NO_HANDLERS: NetEvents = {
  onFrame() {},
  onOpened() {},
  onClosed() {},
  onGone() {},
  async onJoinRequest() {
    throw new Error('this program does not accept join requests')
  },
  async onPull() {},
  async onCall() {},
  onLog() {}
}

export interface PreflightRequest {
  /** Addresses (`host:port`) of members. */
  readonly peers: readonly string[]
  readonly name: string
  readonly listen?: readonly string[]
  readonly advertise?: readonly string[]
  readonly voter: boolean
  /** Replace an unreachable member of the same name. */
  readonly replaces?: boolean
  /** Text of the join token; null without one. */
  readonly token: string | null
}

/** Result for one peer. Steps that failed or were not reached are null; `trouble` has the reason. */
export interface PeerCheck {
  readonly address: string
  /** IP addresses of the host name. */
  resolved: readonly string[] | null
  /** Time to open a TCP connection, in milliseconds. */
  connectMs: number | null
  /** Node id from the TLS handshake. */
  id: NodeId | null
  /** Time of the request, in milliseconds. */
  roundTripMs: number | null
  /** Why this node cannot listen at its address now, so that the peer could not dial back. */
  readonly listenError: ErrorDetails | null
  /** Difference between the clock of the peer and the local one, in milliseconds, within half a round trip. */
  clockAheadMs: number | null
  shown: PreflightReply | null
  trouble: ErrorDetails | null
}

/** Check all peers, one after the other. @throws {HivemindError} HIVE_JOIN_TOKEN_MALFORMED; other errors are results */
export async function runPreflight(
  request: PreflightRequest,
  progress: (step: string) => void
): Promise<readonly PeerCheck[]> {
  const { listen = null, advertise = null } = request
  const addresses = await chooseAddresses({ listen, advertise }, [])
  const { net, listenError } = await startNet(addresses.listen)
  const message = createMessage(request, addresses.advertise, listenError === null)
  try {
    const checks: PeerCheck[] = []
    for (const address of request.peers) {
      progress(`checking ${address}`)
      checks.push({ ...(await checkPeer(net, address, message)), listenError })
    }
    return checks
  } finally {
    await net.stop()
  }
}

/** Listen as the agent would, so that peers can dial back. Another program may use the port. */
async function startNet(listen: readonly string[]): Promise<{ net: Net; listenError: ErrorDetails | null }> {
  const identity = await createIdentity()
  const net = libp2pNet({ identity, listen })(NO_HANDLERS)
  try {
    await net.start()
    return { net, listenError: null }
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    const mute = libp2pNet({ identity, listen: [] })(NO_HANDLERS)
    await mute.start()
    return { net: mute, listenError: error.details }
  }
}

function createMessage(
  { name, voter, replaces, token }: PreflightRequest,
  addresses: readonly string[],
  confirm: boolean
): (self: NodeId) => PreflightMessage {
  const known = token === null ? null : decodeJoinToken(token)
  return self => ({
    type: 'look',
    cluster: clusterId(known?.cluster ?? ''),
    voter,
    confirm,
    ...(replaces === true ? { replaces } : {}),
    claim: { id: self, name, addresses, version: VERSION },
    token: known === null ? null : { id: known.id, secretHash: tokenProof(known.secret) },
    ...(known === null ? {} : { trusts: known.voters.map(nodeId) })
  })
}

async function checkPeer(net: Net, address: string, message: (self: NodeId) => PreflightMessage): Promise<PeerCheck> {
  const check: PeerCheck = {
    address,
    resolved: null,
    connectMs: null,
    id: null,
    roundTripMs: null,
    clockAheadMs: null,
    shown: null,
    trouble: null,
    listenError: null
  }
  try {
    const { host, port } = splitAddress(address)
    check.resolved = await resolveHost(host)
    check.connectMs = await measureConnect(host, port)
    await queryPeer(net, check, joinFrame(message(net.self), net.self))
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    check.trouble = error.details
  }
  return check
}

async function resolveHost(host: string): Promise<readonly string[]> {
  try {
    const found = await lookup(host, { all: true })
    return [...new Set(found.map(({ address }) => address))]
  } catch (cause) {
    throw new HivemindError(errorOf('HIVE_LOOK_NAME', `"${host}" does not resolve: ${codeOf(cause)}`), { cause })
  }
}

/** Distinguishes a closed port, a port behind a firewall, and an agent that does not answer. */
async function measureConnect(host: string, port: number): Promise<number> {
  const startedAt = performance.now()
  const { promise, resolve, reject } = Promise.withResolvers<number>()
  const socket = connect({ host, port, timeout: TIMEOUT_MS })
  const fail = (reason: string): void =>
    reject(new HivemindError(errorOf('HIVE_LOOK_CONNECT', `no TCP connection to ${host} port ${port}: ${reason}`)))
  socket.once('connect', () => resolve(performance.now() - startedAt))
  socket.once('timeout', () => fail(`no answer within ${TIMEOUT_MS / 1_000} s; a firewall may be dropping packets`))
  socket.once('error', error => fail(codeOf(error)))
  try {
    return await promise
  } finally {
    socket.destroy()
  }
}

async function queryPeer(net: Net, check: PeerCheck, frame: JoinFrame): Promise<void> {
  const startedAt = performance.now()
  const { from, reply } = await net.requestJoin(check.address, frame, TIMEOUT_MS)
  const receivedAt = Date.now()
  check.id = from
  check.roundTripMs = performance.now() - startedAt
  const response = decodeJoinReply(reply)
  if (response.type === 'refused') throw new HivemindError(response.error)
  if (response.type !== 'shown')
    throw new HivemindError(errorOf('HIVE_LOOK_ANSWER', `${check.address} answered with "${response.type}"`))
  check.shown = response
  check.clockAheadMs = response.at - (receivedAt - check.roundTripMs / 2)
}

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? String(error)
