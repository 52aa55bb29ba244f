/** The handlers for the HTTPS port of an agent. */
import type { Https, VoterPort } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, hostBitsFlaw, type NodeId, parseHostPort, parsePeerAddress, withPort } from '@hivemind/base'
import { isShutOut, isUnreachable } from '@hivemind/control'
import { type AnyCall, type HandlersOf, list, one, type Service } from '../../call/call.ts'
import { certifiedHost } from '../../listeners/https-certificate.ts'
import { networksOf } from '../../listeners/https-settings.ts'

const DEFAULT_PORT = 7443
const ANY_ADDRESS: ReadonlySet<string> = new Set(['0.0.0.0', '::'])
const VOTER_MS = 1_000

type Listener = Pick<Service, 'node' | 'https'>
type Port = Omit<VoterPort, 'id' | 'name'>
const UNKNOWN: Port = { state: 'unknown', url: '', certificate: '' }
const CLOSED: Port = { ...UNKNOWN, state: 'closed' }

export const handlers: HandlersOf<'https'> = {
  'https-show'(call) {
    return one(call, 'Https', httpsOf(call))
  },

  async 'https-list'(call) {
    const { voters, members } = call.node.control()
    return list(
      call,
      'VoterPortList',
      await Promise.all(
        voters.map(async id => ({ id, name: members.get(id)?.name ?? id, ...(await portOf(call, id)) }))
      )
    )
  },

  async 'https-set'(call) {
    const {
      https,
      body: { on, listen, files, monitors }
    } = call
    const before = https.lastSettings
    const stored = before?.monitors ?? []
    await https.set(
      !on
        ? null
        : {
            listen: listen === undefined ? (before?.listen ?? defaultListen(call)) : checked(() => hostPort(listen)),
            files: files === undefined ? (before?.files ?? null) : files,
            monitors: monitors === undefined ? stored : newMonitors(monitors, stored)
          }
    )
    return one(call, 'HttpsChanged', httpsOf(call))
  }
}

/** Each voter tells its own certificate, over the authenticated connection between nodes. */
async function portOf(call: AnyCall, id: NodeId): Promise<Port> {
  const { node, peers } = call
  if (id === node.view().self) return ownPort(call)
  if (isShutOut(node.control(), id)) return CLOSED // Clients would go on sending their tokens to an unknown one.
  if (peers === undefined || isUnreachable(node.control(), id)) return UNKNOWN
  // The voter may be down, or its release may lack the call.
  const answer = await peers.calls.ask(id, 'https-port', null, AbortSignal.timeout(VOTER_MS)).catch(() => null)
  if (answer === null) return UNKNOWN
  const { state, url, certificate, ownCertificate } = answer
  return {
    state: state === 'open' ? state : 'closed',
    url: String(url),
    certificate: String(certificate),
    ...(typeof ownCertificate === 'string' && { ownCertificate })
  }
}

/** Clients pin one of these certificates, because the names that an authority has signed may lead to other machines. */
export function ownPort(listener: Listener): Port {
  const { on, problem, listen, certificate } = httpsOf(listener)
  if (!on || problem !== '') return CLOSED
  const { ownCertificate } = listener.https
  return {
    state: 'open',
    url: urlOf(listener, listen),
    certificate,
    ...(ownCertificate !== null && { ownCertificate })
  }
}

/** The address at which the agent listens for other nodes. */
function defaultListen({ node }: AnyCall): string {
  const [first = '0.0.0.0'] = node.agentStatus().listen
  return withPort(parsePeerAddress(first, DEFAULT_PORT).host, DEFAULT_PORT)
}

/** @throws {HivemindError} HIVE_API_BAD_REQUEST */
function newMonitors(monitors: readonly string[], stored: readonly string[]): readonly string[] {
  checked(() => networksOf(monitors))
  const flaw = hostBitsFlaw(monitors, stored)
  if (flaw !== null) throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', `monitors: ${flaw}`))
  return monitors
}

function hostPort(text: string): string {
  const { host, port } = parseHostPort(text, DEFAULT_PORT)
  return withPort(host, port)
}

function checked<Value>(parse: () => Value): Value {
  try {
    return parse()
  } catch (cause) {
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', `it must be ${(cause as Error).message}`), { cause })
  }
}

function httpsOf(call: Listener): Https {
  const view = call.https.view()
  const { listen = '', certificate = '', pin = '', problem = '', files, monitors = [] } = view ?? {}
  const { certificateFile = '', keyFile = '' } = files ?? {}
  const url = listen === '' ? '' : urlOf(call, listen, pin === '' ? certificate : '')
  return {
    on: view !== null,
    listen,
    url,
    certificate,
    pin,
    certificateFile,
    keyFile,
    monitors: [...monitors],
    problem,
    ...(call.https.isTurnedOff && { turnedOff: true })
  }
}

/**
 * The URL at which clients reach the port. A wildcard address is replaced by the node's advertised address.
 *
 * @param signed - a certificate of an authority, which has to cover the name in the URL
 */
function urlOf({ node }: Listener, listen: string, signed = ''): string {
  const { host, port } = parseHostPort(listen)
  const [advertised = '127.0.0.1'] = node.agentStatus().advertise
  const address = ANY_ADDRESS.has(host) ? parsePeerAddress(advertised, port).host : host
  return `https://${withPort(signed === '' ? address : certifiedHost(signed, address), port)}`
}
