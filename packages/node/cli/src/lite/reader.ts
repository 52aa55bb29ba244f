/**
 * Read-only access to an agent for `hivemind-lite`.
 *
 * The first attempt is a plain HTTP request to the Unix socket, which halves the start time. Everything else, including
 * errors, is left to the client of `@hivemind/api`. An account that may not use the API reads a summary from a second
 * socket, which is open to every account.
 */
import { accessSync, constants, existsSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import type { Args, Client, Reply } from '@hivemind/api'
import type { LiteServices, LiteSummary } from '@hivemind/api/health'
import type { PATHS } from '@hivemind/api/internal'
import {
  HivemindError,
  LITE_SOCKET_VARIABLE,
  SYSTEM_DATA_DIRECTORY,
  SYSTEM_LITE_SOCKET,
  servicesSocketOf
} from '@hivemind/base'
import { type AgentLocation, type Environment, isLocal } from '@hivemind/command'

/** The read-only routes that are used here. */
const READS = {
  status: '/v1/status',
  'member-list': '/v1/members',
  'control-plane-list': '/v1/control-plane',
  'service-list': '/v1/services',
  'log-read': '/v1/log',
  'role-list': '/v1/roles',
  'role-nodes': '/v1/roles/{name}/nodes',
  'role-look': '/v1/roles/{name}/asks/{ask}'
} as const satisfies { readonly [Name in keyof typeof PATHS]?: (typeof PATHS)[Name]['path'] }
type Read = keyof typeof READS

export interface SummaryReader {
  readonly cluster: () => Promise<LiteSummary>
  readonly services: () => Promise<LiteServices>
}

export interface Reader {
  /** Set for an account that may not use the API. It can then read nothing else. */
  readonly summary: SummaryReader | null
  readonly read: <Name extends Read>(name: Name, args?: Args<Name>) => Promise<Reply<Name>>
  readonly follow: Client['log']['follow']
  readonly close: () => void
}

/** The first use of `performance` would load node:perf_hooks. */
const nowMs = (): number => process.uptime() * 1_000

/** Nothing is sent until the first read. */
export function readerOf(location: AgentLocation, deadlineMs: number, env: Environment): Reader {
  const { addr } = location
  let client: Promise<Client> | null = null
  const wholeClient = (): Promise<Client> => {
    client ??= import('./on-demand.ts').then(async ({ connect, destinationOf }) =>
      connect({ deadlineMs, ...(await destinationOf(location, env, deadlineMs)) })
    )
    return client
  }
  const liteSocket = liteSocketFor(location, env)
  return {
    summary: liteSocket === null ? null : summaryReaderOf(liteSocket, deadlineMs),
    async read(name, args) {
      const until = nowMs() + deadlineMs
      const quick = await readSocket(addr, pathOf(READS[name], args as Parts | undefined), deadlineMs)
      if (quick === TIMED_OUT) throw await timeoutError(name, deadlineMs)
      if (quick !== null) return quick as never
      const call = (await wholeClient()).call as (
        name: Read,
        args: object,
        options: { deadlineMs: number }
      ) => Promise<never>
      return await call(name, args ?? {}, { deadlineMs: Math.max(1, Math.round(until - nowMs())) })
    },
    async *follow(options) {
      yield* (await wholeClient()).log.follow(options)
    },
    close() {
      void client?.then(
        opened => {
          opened.close()
        },
        () => {}
      )
    }
  }
}

interface Parts {
  readonly params?: Readonly<Record<string, string>>
  readonly query?: object
}

function pathOf(template: string, args: Parts | undefined): string {
  const path = template.replace(/\{(\w+)\}/g, (_, part: string) => encodeURIComponent(args?.params?.[part] ?? ''))
  const words = Object.entries(args?.query ?? {}).map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`)
  return words.length === 0 ? path : `${path}?${words.join('&')}`
}

const TIMED_OUT = {}

/**
 * The response over a Unix socket, or null for any problem but a timeout.
 *
 * A response to HTTP/1.0 has no chunks and ends with the connection (RFC 1945, section 7.2.2), so node:http, which is
 * slow to load, is not needed. A truncated response is not valid JSON.
 */
function readSocket(addr: string, path: string, deadlineMs: number): Promise<object | null> {
  if (!addr.startsWith('unix://')) return Promise.resolve(null)
  return new Promise(resolve => {
    const chunks: Buffer[] = []
    const socket = connect({ path: addr.slice('unix://'.length) })
    socket.setTimeout(deadlineMs, () => {
      resolve(TIMED_OUT)
      socket.destroy()
    })
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
    socket.on('end', () => {
      resolve(answerIn(Buffer.concat(chunks).toString()))
    })
    socket.on('error', () => {
      resolve(null)
    })
    socket.on('close', () => {
      resolve(null)
    })
    socket.write(`GET ${path} HTTP/1.0\r\nhost: localhost\r\naccept: application/json\r\n\r\n`)
  })
}

function answerIn(response: string): object | null {
  if (!response.startsWith('HTTP/1.1 200 ')) return null
  try {
    const body = response.slice(response.indexOf('\r\n\r\n'))
    const answer = JSON.parse(body) as { readonly apiVersion?: unknown } | null
    return answer?.apiVersion === 'hivemind/v1' ? answer : null
  } catch {
    return null
  }
}

/** @returns the socket for every account; null if this account has an agent of its own, or has chosen another one */
function liteSocketFor(location: AgentLocation, env: Environment): string | null {
  const { dataDir, from } = location
  if (!isLocal(location) || mayWrite(join(dataDir, 'agent.sock')) || mayWrite(join(dataDir, 'agent.json'))) return null
  const meansSystem = from === 'default' || dataDir === SYSTEM_DATA_DIRECTORY
  const isClosed = existsSync(SYSTEM_DATA_DIRECTORY) && !mayWrite(SYSTEM_DATA_DIRECTORY)
  return env[LITE_SOCKET_VARIABLE] || (meansSystem && isClosed ? SYSTEM_LITE_SOCKET : null)
}

function mayWrite(path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch {
    return false
  }
}

const summaryReaderOf = (liteSocket: string, deadlineMs: number): SummaryReader => ({
  cluster: async () => await readSummary<LiteSummary>(liteSocket, deadlineMs),
  async services() {
    return await readSummary<LiteServices>(servicesSocketOf(liteSocket), deadlineMs)
  }
})

/** @throws {HivemindError} HIVE_AGENT_UNREACHABLE, HIVE_API_FORBIDDEN */
async function readSummary<Summary>(path: string, deadlineMs: number): Promise<Summary> {
  let summary: Summary | null
  try {
    const chunks = await connect({ path, signal: AbortSignal.timeout(Math.ceil(deadlineMs)) }).toArray()
    summary = JSON.parse(Buffer.concat(chunks).toString()) as Summary | null
  } catch {
    throw await liteError(
      'HIVE_AGENT_UNREACHABLE',
      `the local agent is not responding at ${path}`,
      'It is stopped, or has no cluster yet. To find the cause: sudo hivemind doctor.'
    )
  }
  if (summary !== null) return summary
  throw await liteError(
    'HIVE_API_FORBIDDEN',
    'this cluster does not let every account read its state (lite.access)',
    'An admin can allow it: hivemind config set lite.access everyone.'
  )
}

/** The package with these codes is slow to load, so only a failure loads it. */
export const liteError = async (
  code: 'HIVE_AGENT_UNREACHABLE' | 'HIVE_API_FORBIDDEN',
  message: string,
  hint: string
): Promise<HivemindError> => new HivemindError((await import('./on-demand.ts')).errorOf(code, message, { hint }))

async function timeoutError(name: Read, deadlineMs: number): Promise<HivemindError> {
  const { errorOf } = await import('./on-demand.ts')
  const hint = 'The agent runs, but may be frozen or waiting for its disk. Find out with: hivemind doctor.'
  return new HivemindError(
    errorOf('HIVE_TIMEOUT', `no response to ${name} within ${deadlineMs} ms`, { changed: 'no', hint })
  )
}
