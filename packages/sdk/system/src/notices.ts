/** Sends a notice to a web hook or by mail. Their URLs contain keys and passwords, so no error quotes them. */
import { namingProxy, proxyFor, requestOutside } from './outside/index.ts'

export interface Mail {
  readonly from: string
  readonly to: readonly string[]
  readonly subject: string
  readonly text: string
  /** This stays the same when the mail is sent again, so that the receiver can drop the duplicate. */
  readonly id: string
}

const TIMEOUT_MS = 10_000

function parseUrl (text: string, protocols: readonly string[], what: string): URL {
  const url = URL.parse(text.trim())
  if (url !== null && protocols.includes(url.protocol) && url.hostname !== '') return url
  const expected = protocols.some(protocol => text.trim().startsWith(`${protocol}//`))
    ? 'check its host and port, and write # / ? in a password as %23 %2F %3F'
    : `expected one that begins with ${protocols.join('// or ')}//`
  throw new Error(`the URL of ${what} is invalid; ${expected}`)
}

/** A user and a password in the URL are sent as basic authentication. @throws when it is not accepted */
export async function postJson (webHook: string, body: object, signal: AbortSignal): Promise<void> {
  const url = parseUrl(webHook, ['https:', 'http:'], 'the web hook')
  const { unescape: decode } = await import('node:querystring')
  const credentials =
    url.username === '' ? '' : Buffer.from(decode(`${url.username}:${url.password}`)).toString('base64')
  url.username = url.password = ''
  const proxy = proxyFor(url)
  const response = await requestOutside(url, {
    method: 'POST', body: JSON.stringify(body),
    headers: { 'content-type': 'application/json', ...credentials !== '' && { authorization: `Basic ${credentials}` } },
    signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)])
  }).catch((error: Error) => {
    const cause = error instanceof DOMException ? error.name : causeOf(error)
    throw new Error(`the web hook did not answer: ${namingProxy(proxy, cause)}`)
  })
  const { statusCode = 0 } = response.destroy()
  if (statusCode < 200 || statusCode > 299) throw new Error(namingProxy(proxy, `the web hook answered ${statusCode}`))
}

/**
 * @param server - such as `smtps://user:password@mail.example.org`
 * @param guardsPassword - whether `smtp://` with a password needs STARTTLS, unless the URL has `?requireTLS=false`
 * @returns the recipients that were refused, with the reasons, if others were accepted. @throws if none was
 */
export async function sendMail (
  server: string, { from, to, subject, text, id }: Mail, guardsPassword = false
): Promise<readonly string[]> {
  const url = parseUrl(server, ['smtps:', 'smtp:'], 'the mail server')
  const proxy = proxyFor(url)
  const { createTransport } = await import('nodemailer')
  const transport = createTransport({
    url: server.trim(), requireTLS: guardsPassword && url.password !== '', ...proxy !== undefined && { proxy },
    connectionTimeout: TIMEOUT_MS, greetingTimeout: TIMEOUT_MS, socketTimeout: TIMEOUT_MS
  })
  try {
    const { rejectedErrors = [] } = await transport.sendMail({
      from, to: [...to], subject: subject.slice(0, 200), text: `${text}\n`, messageId: `<${id}@hivemind.invalid>`
    }) as { readonly rejectedErrors?: ReadonlyArray<{ readonly recipient?: string, readonly response?: string }> }
    return rejectedErrors.map(({ recipient, response }) => `${recipient} (${response})`)
  } catch (error) {
    throw new Error(namingProxy(proxy, causeOf(error as Error)))
  } finally { transport.close() }
}

/** Explain the failures that OpenSSL and Node describe only for programmers. */
function causeOf ({ message }: Error): string {
  if (/wrong version number|packet length too long/.test(message))
    return 'it does not speak TLS on this port; check the port, and the beginning of the URL'
  if (/STARTTLS/.test(message)) return `it offers no STARTTLS, so the password is not sent: ${message}`
  return message.replace(/; if the root CA is installed locally.*/s, '')
}

/** The URL in a secret; null when the secret is not set, and so the channel is not in use. */
export async function urlIn (read: (name: string) => Promise<string>, secret: string): Promise<string | null> {
  try {
    return await read(secret)
  } catch (error) {
    if ((error as { readonly code?: unknown }).code === 'HIVE_SECRET_UNKNOWN') return null
    throw error
  }
}
