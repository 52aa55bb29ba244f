/**
 * The evidence that nginx serves: a worker answers on each port for HTTP, HTTPS and gRPC. The probes have a server of
 * their own in `nginx.conf`, so they are in no log and no statistics. The ports of TCP and UDP routes are not probed,
 * because the probe would reach an application.
 */
import { type Endpoint, firstAnswer, localAddressFor } from '@hivemind/system'
import { askGeneration } from '../control/client.ts'
import { PROBE, type Settings } from '../nginx/config-text.ts'

interface Exchange {
  readonly request: string
  readonly isRight: (answer: Buffer) => boolean
}

/** nginx also answers this on its port for HTTPS, which saves the time of a handshake. */
const HTTP: Exchange = {
  request: `HEAD / HTTP/1.0\r\nHost: ${PROBE.host}\r\n\r\n`,
  isRight: answer => answer.includes(PROBE.header)
}
const SETTINGS_FRAME = 4
/** The preface of a connection, which a server answers with its settings (RFC 9113 3.4). */
const HTTP2: Exchange = { request: 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', isRight: answer => answer[3] === SETTINGS_FRAME }

/** Where this node reaches one of the listeners of nginx. */
export function localEndpoint(listen: string): Endpoint {
  const [, address = '', digits] = /^\[?(.*?)\]?:(\d+)$/.exec(listen) ?? []
  return { host: localAddressFor(address), port: Number(digits) }
}

/**
 * @param settings - those that nginx has loaded
 * @param floating - addresses that this node need not have
 * @returns why a port does not serve; empty if all do
 */
export async function probePorts(
  settings: Pick<Settings, 'listen' | 'tls' | 'grpcListen' | 'proxyProtocol'>,
  floating: readonly string[]
): Promise<string> {
  const { listen, tls, grpcListen, proxyProtocol } = settings
  const probe = async (endpoints: readonly string[], { request, isRight }: Exchange): Promise<string> => {
    const [endpoint, ...others] = endpoints
    if (endpoint === undefined) return ''
    const { host, port } = localEndpoint(endpoint)
    try {
      const header = proxyProtocol ? 'PROXY UNKNOWN\r\n' : ''
      const answer = await firstAnswer({ host, port, localAddress: host }, header + request)
      return isRight(answer) ? '' : `another program answers on port ${port}`
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      if (code !== 'EADDRNOTAVAIL')
        return `nginx does not answer on port ${port} (${code ?? message}): ${await guessCause()}`
      return floating.includes(host)
        ? await probe(others, { request, isRight })
        : `this node has lost the address ${host}, on which nginx listens`
    }
  }
  const failures = await Promise.all([probe(listen, HTTP), probe(tls?.listen ?? [], HTTP), probe(grpcListen, HTTP2)])
  return failures.find(Boolean) ?? ''
}

/** The same workers serve the control socket, which no firewall filters. */
const guessCause = async (): Promise<string> =>
  (await askGeneration()) === null
    ? 'its workers are hung or overloaded, or have exited'
    : "its workers are running, so the node's firewall may be blocking the port"
