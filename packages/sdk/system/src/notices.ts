/** Calls web hooks, mail servers and monitors. Their URLs contain keys and passwords, so no error quotes them. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Transporter } from 'nodemailer'
import { namingProxy, type OutsideRequest, openTunnel, proxyFor, requestOutside } from './outside/index.ts'

export interface Mail {
  readonly from: string
  readonly to: readonly string[]
  readonly subject: string
  readonly text: string
  /** This stays the same when the mail is sent again, so that the receiver can drop the duplicate. */
  readonly id: string
}

const TIMEOUT_MS = 10_000

function parseUrl(text: string, protocols: readonly string[], what: string): URL {
  const url = URL.parse(text.trim())
  if (url !== null && protocols.includes(url.protocol) && url.hostname !== '') return url
  const expected = protocols.some(protocol => text.trim().startsWith(`${protocol}//`))
    ? 'check its host and port, and write # / ? in a password as %23 %2F %3F'
    : `expected one that begins with ${protocols.join('// or ')}//`
  throw new Error(`the URL of ${what} is invalid; ${expected}`)
}

const WEB = ['https:', 'http:']
const WEB_HOOK = 'the web hook'
/** A proxy that answers so to CONNECT may still pass on plain HTTP, which needs no tunnel. */
const NO_TUNNELS = [400, 403, 405, 501]

function noAnswer(what: string, proxy: string | undefined, error: Error): Error {
  const cause = error instanceof DOMException ? error.name : causeOf(error)
  return new Error(`${what} did not answer: ${namingProxy(proxy, cause)}`)
}

/** A user and a password in the URL are sent as basic authentication. @throws when it is not accepted */
async function call(
  address: string,
  what: string,
  request: OutsideRequest,
  signal: AbortSignal
): Promise<IncomingMessage> {
  const url = parseUrl(address, WEB, what)
  const { unescape: decode } = await import('node:querystring')
  const credentials =
    url.username === '' ? '' : Buffer.from(decode(`${url.username}:${url.password}`)).toString('base64')
  url.username = url.password = ''
  const proxy = proxyFor(url)
  const response = await requestOutside(url, {
    ...request,
    headers: { ...request.headers, ...(credentials !== '' && { authorization: `Basic ${credentials}` }) },
    signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)])
  }).catch((error: Error) => {
    throw noAnswer(what, proxy, error)
  })
  const { statusCode = 0 } = response
  if (statusCode >= 200 && statusCode <= 299) return response
  response.destroy()
  throw new Error(namingProxy(proxy, `${what} answered ${statusCode}`))
}

/** @throws when it is not accepted */
export async function postJson(webHook: string, body: object, signal: AbortSignal): Promise<void> {
  const request = { method: 'POST', body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }
  const response = await call(webHook, WEB_HOOK, request, signal)
  response.destroy()
}

/** Send a heartbeat. Older releases of Uptime Kuma accept only GET. @throws when it is not accepted */
export async function pingMonitor(monitor: string, signal: AbortSignal): Promise<void> {
  const response = await call(monitor, 'the monitor', {}, signal)
  const [start = ''] = await response
    .take(1)
    .toArray()
    .finally(() => response.destroy())
  // Healthchecks answers with 200 for a check that does not exist.
  if (String(start).startsWith('OK (not found)')) throw new Error('the monitor does not know this URL')
}

/** Connect to a web hook, through its proxy if it has one. A request could raise an alarm there, so none is sent. */
export async function checkWebHook(webHook: string): Promise<void> {
  const url = parseUrl(webHook, WEB, WEB_HOOK)
  const proxy = proxyFor(url)
  const isSecure = url.protocol === 'https:'
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const port = Number(url.port) || (isSecure ? 443 : 80)
  const net = process.getBuiltinModule('node:net')
  const tls = process.getBuiltinModule('node:tls')
  let socket: Socket | undefined
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    if (proxy === undefined) {
      socket = net.connect({ host, port })
      await once(socket, 'connect', { signal })
    } else socket = await openTunnel(proxy, `${url.hostname}:${port}`, signal)
    if (!isSecure) return
    socket = tls.connect({ socket, host, servername: net.isIP(host) === 0 ? host : '' })
    await once(socket, 'secureConnect', { signal })
  } catch (error) {
    const { statusCode = 0, name } = error as Error & { readonly statusCode?: number }
    if (!isSecure && NO_TUNNELS.includes(statusCode)) return
    if (name === 'AbortError') throw noAnswer(WEB_HOOK, proxy, new Error('timeout'))
    throw noAnswer(WEB_HOOK, proxy, error instanceof AggregateError ? error.errors[0] : error)
  } finally {
    socket?.destroy()
  }
}

/**
 * @param server - such as `smtps://user:password@mail.example.org`
 * @param guardsPassword - whether `smtp://` with a password needs STARTTLS, unless the URL has `?requireTLS=false`
 * @returns the recipients that were refused, with the reasons, if others were accepted. @throws if none was
 */
export async function sendMail(
  server: string,
  { from, to, subject, text, id }: Mail,
  guardsPassword = false
): Promise<readonly string[]> {
  return await withMailServer(server, guardsPassword, async transport => {
    const { rejectedErrors = [] } = (await transport.sendMail({
      from,
      to: [...to],
      subject: subject.slice(0, 200),
      text: `${text}\n`,
      messageId: `<${id}@hivemind.invalid>`
    })) as { readonly rejectedErrors?: ReadonlyArray<{ readonly recipient?: string; readonly response?: string }> }
    return rejectedErrors.map(({ recipient, response }) => `${recipient} (${response})`)
  })
}

/** Log in to a mail server, and send nothing. */
export async function checkMailServer(server: string): Promise<void> {
  await withMailServer(server, true, async transport => await transport.verify())
}

async function withMailServer<Result>(
  server: string,
  guardsPassword: boolean,
  use: (transport: Transporter) => Promise<Result>
): Promise<Result> {
  const url = parseUrl(server, ['smtps:', 'smtp:'], 'the mail server')
  const proxy = proxyFor(url)
  // nodemailer lets no URL switch off a protection that its options ask for.
  const waivesTls = ['false', '0'].includes(url.searchParams.get('requireTLS') ?? '')
  const { createTransport } = await import('nodemailer')
  const transport = createTransport({
    url: server.trim(),
    requireTLS: guardsPassword && url.password !== '' && !waivesTls,
    ...(proxy !== undefined && { proxy }),
    connectionTimeout: TIMEOUT_MS,
    greetingTimeout: TIMEOUT_MS,
    socketTimeout: TIMEOUT_MS
  })
  try {
    return await use(transport)
  } catch (error) {
    throw new Error(namingProxy(proxy, causeOf(error as Error)))
  } finally {
    transport.close()
  }
}

/** Explain the failures that OpenSSL and Node describe only for programmers. */
function causeOf({ message }: Error): string {
  if (/wrong version number|packet length too long/.test(message))
    return 'the server does not use TLS on this port; check the port and the URL scheme'
  if (/STARTTLS/.test(message)) return `the server does not offer STARTTLS, so the password is not sent: ${message}`
  return message.replace(/; if the root CA is installed locally.*/s, '')
}

/** The URL in a secret; null when the secret is not set, and so the channel is not in use. */
export async function urlIn(read: (name: string) => Promise<string>, secret: string): Promise<string | null> {
  try {
    return await read(secret)
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 'HIVE_SECRET_UNKNOWN') return null
    throw error
  }
}
