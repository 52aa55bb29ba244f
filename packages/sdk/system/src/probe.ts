/** Probes: one HTTP request, TCP connection or run of a program that shows whether something works. */
import { ADDRESS_ATTEMPT_MS, parseHostPort, parsePort } from '@hivemind/base'
import { sendSignal } from './processes.ts'

type HttpProbe = {
  readonly type: 'http'
  readonly url: string
  /** As `NAME: VALUE`. With HTTPS, `Host` is also the name that the certificate must have. */
  readonly headers?: readonly string[] | undefined
}
type TcpProbe = { readonly type: 'tcp'; readonly host: string; readonly port: number }
type ScriptProbe = { readonly type: 'script'; readonly argv: readonly string[] }
export type Probe = HttpProbe | TcpProbe | ScriptProbe

/**
 * The beginning of a probe's reason, before any output of what was probed. Nodes of all releases publish their reasons
 * to each other, so these words are a format and must not change.
 */
export const PROBE_OUTCOME =
  /^(?:HTTP \d{3}|it exited with \d+|it was ended by SIG\w+|no answer in \d+ ms|connect E\w+)\b/

export interface ProbeOptions {
  readonly timeoutMs: number
  readonly signal?: AbortSignal
  /** Which HTTP answers pass; by default 200 to 299. Redirects are not followed. */
  readonly accepts?: (status: number) => boolean
}

export interface ProbeResult {
  readonly ok: boolean
  /** One short line of ASCII. */
  readonly reason: string
  /** The answer suggests that the application works, and that the request lacks a header. */
  readonly needsHeader?: true
}

class MissingHeaderError extends Error {}

const REASON_MAX = 160
/** Output that a program wrote last may be read after its exit. */
const LAST_OUTPUT_MS = 50

/**
 * Parse an HTTP URL, `tcp:HOST:PORT`, `tcp://HOST:PORT`, or `tcp:PORT` for 127.0.0.1.
 *
 * @throws {SyntaxError} whose message completes "it must be"
 */
export function parseProbe(text: string): HttpProbe | TcpProbe {
  if (/^https?:$/.test(URL.parse(text)?.protocol ?? '')) return { type: 'http', url: text }
  const [, at] = /^tcp:(?:\/\/)?([^/]*)(?:\/.*)?$/i.exec(text.trim()) ?? []
  if (at === undefined) throw new SyntaxError(`an HTTP URL, tcp:PORT or tcp:HOST:PORT; found "${text.slice(0, 80)}"`)
  const { host, port } = /^\d+$/.test(at) ? { host: '127.0.0.1', port: at } : parseHostPort(at)
  return { type: 'tcp', host, port: parsePort(String(port), 1) }
}

const HEADER = /^([\w!#$%&'*+.^`|~-]{1,128}):([ -~\t]*)$/
/** These headers say where a message ends, and what happens to its connection. */
const FRAMING = /^(content-length|transfer-encoding|connection|upgrade|expect)$/i

/**
 * Parse headers of a probe.
 *
 * @returns their values by name, in lower case
 * @throws {SyntaxError} whose message completes "it must be"
 */
export function parseProbeHeaders(lines: readonly string[]): Readonly<Record<string, string>> {
  const headers = new Map<string, string>()
  for (const line of lines) {
    const [, name = '', value = ''] = HEADER.exec(line)?.map(part => part.trim()) ?? []
    if (value === '')
      throw new SyntaxError(`"NAME: VALUE" on one line of ASCII; found ${JSON.stringify(line.slice(0, 80))}`)
    if (FRAMING.test(name)) throw new SyntaxError(`a header other than ${name}, which the check sets itself`)
    if (headers.has(name.toLowerCase())) throw new SyntaxError(`given once for each name; found ${name} twice`)
    headers.set(name.toLowerCase(), value)
  }
  return Object.fromEntries(headers)
}

/**
 * Why an application that works may answer a check with that status; empty for no idea.
 *
 * @param location - that header of the answer
 * @param host - that header of the request
 */
export function likelyCause(status: number, location: string | undefined, host: string): string {
  if (status === 400 || status === 421) return `it may not accept "Host: ${host}"`
  const isToHttps = status >= 300 && status < 400 && /^https:/i.test(location ?? '')
  return isToHttps ? 'it redirects to HTTPS, so it may need to receive and trust "X-Forwarded-Proto: https"' : ''
}

/** Run a probe once. An error, the end of its time or an abort is a failed probe, never an exception. */
export async function runProbe(
  probe: Probe,
  { timeoutMs, signal, accepts = status => status >= 200 && status < 300 }: ProbeOptions
): Promise<ProbeResult> {
  const timeout = AbortSignal.timeout(timeoutMs)
  const ending = signal === undefined ? timeout : AbortSignal.any([signal, timeout])
  // A name's first address may be dead, so leave time for the others.
  const attemptMs = Math.min(Math.ceil(timeoutMs / 4), ADDRESS_ATTEMPT_MS)
  const dialing = { signal: ending, autoSelectFamilyAttemptTimeout: attemptMs }
  try {
    ending.throwIfAborted()
    const running =
      probe.type === 'http'
        ? request(probe, dialing, accepts)
        : probe.type === 'tcp'
          ? connect(probe, dialing)
          : runScript(probe, ending)
    return { ok: true, reason: oneLine(await Promise.race([running, rejectWhenAborted(ending)])) }
  } catch (error) {
    if (error instanceof MissingHeaderError) return { ok: false, reason: oneLine(error.message), needsHeader: true }
    return { ok: false, reason: timeout.aborted ? `no answer in ${timeoutMs} ms` : oneLine(messageOf(error as Error)) }
  }
}

const oneLine = (text: string): string =>
  text
    .replace(/[^\x20-\x7e]+/g, ' ')
    .trim()
    .slice(0, REASON_MAX)

/** A name with several addresses fails with an error for each, and no message. */
const messageOf = (error: Error): string =>
  error instanceof AggregateError ? error.errors.map(messageOf).join(', ') : error.message

const rejectWhenAborted = (signal: AbortSignal): Promise<never> =>
  new Promise((_, reject) => {
    signal.addEventListener('abort', () => reject(new Error('it was aborted')), { once: true })
  })

interface Dialing {
  readonly signal: AbortSignal
  readonly autoSelectFamilyAttemptTimeout: number
}

const request = (probe: HttpProbe, dialing: Dialing, accepts: (status: number) => boolean): Promise<string> =>
  new Promise((resolve, reject) => {
    const url = new URL(probe.url)
    const headers = { 'user-agent': 'hivemind', host: url.host, ...parseProbeHeaders(probe.headers ?? []) }
    const { get } =
      url.protocol === 'https:' ? process.getBuiltinModule('node:https') : process.getBuiltinModule('node:http')
    get(url, { ...dialing, agent: false, headers }, response => {
      const { statusCode = 0 } = response
      response.destroy() // Only the status matters.
      const cause = likelyCause(statusCode, response.headers.location, headers.host)
      if (accepts(statusCode)) resolve(`HTTP ${statusCode}`)
      else if (cause === '') reject(new Error(`HTTP ${statusCode}`))
      else reject(new MissingHeaderError(`HTTP ${statusCode}; ${cause}`))
    }).on('error', reject)
  })

const connect = ({ host, port }: TcpProbe, dialing: Dialing): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = process.getBuiltinModule('node:net').connect({ host, port, ...dialing })
    socket.on('error', reject).on('connect', () => {
      socket.destroy()
      resolve(`connected to ${host}:${port}`)
    })
  })

/** This process enforces the time limit of a script. When it is killed, the input of this shell ends. */
const KILL_AT_END_OF_INPUT = 'read -r line; kill -KILL "-$1"'

const runScript = ({ argv: [program = '', ...args] }: ScriptProbe, signal: AbortSignal): Promise<string> =>
  new Promise((resolve, reject) => {
    const { spawn } = process.getBuiltinModule('node:child_process')
    // The program gets its own process group, so that its child processes end with it.
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], detached: true })
    if (child.pid !== undefined) {
      const words = ['-c', KILL_AT_END_OF_INPUT, 'hivemind-watchdog', String(child.pid)]
      const watchdog = spawn('/bin/sh', words, { stdio: ['pipe', 'ignore', 'ignore'], detached: true })
      watchdog.on('error', () => {}) // The time limit still holds while this process lives.
      child.on('close', () => watchdog.kill('SIGKILL'))
    }
    let output = ''
    const append = (chunk: Buffer): void => {
      output = (output + chunk.toString('utf8')).slice(-REASON_MAX)
    }
    child.stdout.on('data', append)
    child.stderr.on('data', append)
    const kill = (): void => {
      sendSignal(-(child.pid ?? 0), 'SIGKILL')
      for (const stream of [child.stdout, child.stderr]) stream.destroy()
    }
    signal.addEventListener('abort', kill, { once: true })
    child.on('error', reject)
    child.on('close', () => signal.removeEventListener('abort', kill))
    // The program's exit decides, because a process that it left behind may keep its output open.
    child.on('exit', (code, by) =>
      setTimeout(() => {
        const suffix = output.trim() === '' ? '' : `: ${output}`
        if (code === 0) resolve(`it exited with 0${suffix}`)
        else reject(new Error(`it ${by === null ? `exited with ${code}` : `was ended by ${by}`}${suffix}`))
      }, LAST_OUTPUT_MS)
    )
  })
