/** Routes of the HTTPS port of this agent. */
import { errorOf, type Https, type RouteName } from '@hivemind/api'
import { HivemindError, parseHostPort, parsePeerAddress, withPort } from '@hivemind/base'
import { certifiedHost } from '../https/certificate.ts'
import { networksOf } from '../https/settings.ts'
import { type Call, type Handler, one } from '../service.ts'

const DEFAULT_PORT = 7443
const ANY_ADDRESS: ReadonlySet<string> = new Set(['0.0.0.0', '::'])

export const showHttps: Handler<'https-show'> = call => one(call, 'Https', httpsOf(call))

export const setHttps: Handler<'https-set'> = async call => {
  const { https, body: { on, listen, files, monitors } } = call
  const before = https.view()
  await https.set(!on ? null : {
    listen: listen === undefined ? before?.listen ?? defaultListen(call) : checked(() => hostPort(listen)),
    files: files === undefined ? before?.files ?? null : files,
    monitors: monitors === undefined ? before?.monitors ?? [] : checked(() => { networksOf(monitors); return monitors })
  })
  return one(call, 'HttpsChanged', httpsOf(call))
}

type AnyCall = Pick<Call<RouteName>, 'node' | 'https'>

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
 * With the address of this node in place of one that only says to listen everywhere. Clients that trust an authority
 * need a name that the certificate has.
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
