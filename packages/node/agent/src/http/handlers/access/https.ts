/** The handlers for the HTTPS port of an agent. */
import { errorOf, type Https } from '@hivemind/api'
import { HivemindError, parseHostPort, parsePeerAddress, withPort } from '@hivemind/base'
import { type AnyCall, type HandlersOf, one } from '../../call/call.ts'
import { certifiedHost } from '../../listeners/https-certificate.ts'
import { networksOf } from '../../listeners/https-settings.ts'

const DEFAULT_PORT = 7443
const ANY_ADDRESS: ReadonlySet<string> = new Set(['0.0.0.0', '::'])

export const handlers: HandlersOf<'https'> = {
  'https-show' (call) {
    return one(call, 'Https', httpsOf(call))
  },

  async 'https-set' (call) {
    const { https, body: { on, listen, files, monitors } } = call
    const before = https.view()
    await https.set(!on ? null : {
      listen: listen === undefined ? before?.listen ?? defaultListen(call) : checked(() => hostPort(listen)),
      files: files === undefined ? before?.files ?? null : files,
      monitors: monitors === undefined
        ? before?.monitors ?? []
        : checked(() => { networksOf(monitors); return monitors })
    })
    return one(call, 'HttpsChanged', httpsOf(call))
  }
}

/** The address at which the agent listens for other nodes. */
function defaultListen ({ node }: AnyCall): string {
  const [first = '0.0.0.0'] = node.agentStatus().listen
  return withPort(parsePeerAddress(first, DEFAULT_PORT).host, DEFAULT_PORT)
}

function hostPort (text: string): string {
  const { host, port } = parseHostPort(text, DEFAULT_PORT)
  return withPort(host, port)
}

function checked<Value> (parse: () => Value): Value {
  try {
    return parse()
  } catch (cause) {
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', `it must be ${(cause as Error).message}`), { cause })
  }
}

function httpsOf (call: AnyCall): Https {
  const view = call.https.view()
  const { listen = '', certificate = '', pin = '', problem = '', files, monitors = [] } = view ?? {}
  const { certificateFile = '', keyFile = '' } = files ?? {}
  const url = listen === '' ? '' : urlOf(call, { listen, certificate, pin })
  return {
    on: view !== null, listen, url, certificate, pin, certificateFile, keyFile, monitors: [...monitors], problem
  }
}

/**
 * The URL at which clients reach the port. A wildcard address is replaced by the node's advertised address. If a
 * certificate authority has signed the certificate, the URL has a name that the certificate covers.
 */
function urlOf (
  { node }: AnyCall, { listen, certificate, pin }: Pick<Https, 'listen' | 'certificate' | 'pin'>
): string {
  const { host, port } = parseHostPort(listen)
  const [advertised = '127.0.0.1'] = node.agentStatus().advertise
  const address = ANY_ADDRESS.has(host) ? parsePeerAddress(advertised, port).host : host
  const isCertified = certificate !== '' && pin === ''
  return `https://${withPort(isCertified ? certifiedHost(certificate, address) : address, port)}`
}
