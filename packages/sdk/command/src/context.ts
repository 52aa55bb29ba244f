/** What a command works with: the streams, the global options, the agent's location and its client. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client, RouteName } from '@hivemind/api'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { CallRecord } from './call-record.ts'
import type { AnyCommand } from './command.ts'
import { withCurrentReads } from './current-reads.ts'
import { type Credentials, destinationOf, ownDestinationOf } from './discovery/credentials.ts'
import { type AgentLocation, type Environment, findAgent } from './discovery/discovery.ts'
import { errorOf, errors } from './errors.ts'
import { withConsent } from './input/consent.ts'
import { type GlobalValues, outputFormat } from './options.ts'
import { type Form, type Output, outputTo } from './terminal/output.ts'
import { Progress } from './terminal/progress.ts'
import { type Sink, styleOf } from './terminal/style.ts'

/** Streams, environment and Ctrl-C, from the process or from a test. */
export interface CommandIo {
  readonly stdout: Sink
  readonly stderr: Sink
  readonly stdin: NodeJS.ReadableStream & {
    readonly isTTY?: boolean
    /** Whether keys arrive at once and unchanged, also Ctrl-C. */
    readonly setRawMode?: (isRaw: boolean) => unknown
  }
  readonly env: Environment
  /** Aborted by Ctrl-C. */
  readonly stop: AbortSignal
  /**
   * Set by a command that must clean up, such as stop agents that it started: when the reader of its output is gone, it
   * is then stopped like by Ctrl-C. Any other command ends at once.
   */
  cleansUp?: boolean
}

/** The program that runs the command. A command reaches other commands only through it, and never imports them. */
export interface Program {
  /** Run another command line in this process. Never rejects. */
  readonly run: (argv: readonly string[], io: CommandIo) => Promise<ExitCode>
  /** The commands that begin with a word. Those of the team's own roles come first, because they take precedence. */
  readonly commandsUnder: (word: string, context: Context) => Promise<readonly AnyCommand[]>
}

type Reach = 'cluster' | 'this-agent'

export interface Context {
  readonly program: Program
  readonly io: CommandIo
  readonly globals: GlobalValues
  readonly location: AgentLocation
  readonly output: Output
  readonly progress: Progress
  /**
   * Connects on the first call and returns the same client afterwards.
   *
   * @param reach - `this-agent` for a command that acts on the agent itself, which no other voter may answer
   */
  readonly client: (reach?: Reach) => Promise<Client>
  readonly calls: CallRecord
  /** The losses that the user has accepted, with `--accept` or at the terminal. */
  readonly accepted: Set<string>
  /** Called when the command ends. */
  readonly closing: Array<() => unknown>
}

/** @param needsCurrentState - whether the client fails unless its agent has caught up with the leader */
export function contextOf(io: CommandIo, globals: GlobalValues, program: Program, needsCurrentState: boolean): Context {
  const { env } = io
  const styleOptions = { noColor: globals['no-color'], ascii: globals.ascii, env }
  const form = formOf(globals, env)
  const progress = new Progress(io.stderr, form, styleOf(io.stderr, styleOptions))
  const closing: Array<() => unknown> = []
  let client: Promise<Client> | null = null
  let found: AgentLocation | null = null
  // Commands that change contexts work even when the chosen one is gone.
  const locate = (): AgentLocation => (found ??= findAgent(globals, env))
  const output = outputTo(io.stdout, form, styleOf(io.stdout, styleOptions))
  const calls = new CallRecord()
  const accepted = new Set(globals.accept?.split(',').map(loss => loss.trim()))
  const open = async (location: AgentLocation, reach: Reach): Promise<Client> => {
    const { addr, ...credentials } =
      reach === 'cluster'
        ? await destinationOf(location, env, globals.timeout, io.stop)
        : await ownDestinationOf(location, env)
    const connected = await dial(addr, globals.timeout, credentials)
    closing.push(() => connected.close())
    const showsToken = Boolean(credentials.token) && location.addr.startsWith('unix:')
    const api = await import('@hivemind/api/internal')
    const reading = needsCurrentState ? await withCurrentReads(connected, api, io.stop) : connected
    const recorded = await calls.watch(withLoadingTime(reading, globals.timeout), api, showsToken)
    return withConsent(recorded, { io, output, progress, accepted }, route => api.PATHS[route].method)
  }
  const connectOnce = async (reach: Reach = 'cluster'): Promise<Client> => {
    const location = locate()
    if (client === null && location.from === 'lab') progress.hint(`(using the lab agent at ${location.addr})`)
    client ??= open(location, reach).catch((error: unknown) => {
      client = null // A command that waits for a quorum connects again.
      throw error
    })
    return await client
  }
  return {
    program,
    io,
    globals,
    get location() {
      return locate()
    },
    output,
    progress,
    client: connectOnce,
    calls,
    accepted,
    closing
  }
}

/** For these routes the agent first loads a role's code in a new process, which takes long on a busy node. */
const LOADS_ROLE: ReadonlySet<RouteName> = new Set(['role-enable', 'role-update', 'role-describe'])
const LOADING_MS = 60_000

const withLoadingTime = (client: Client, timeoutMs: number): Client => ({
  ...client,
  call: async (route, ...given) => {
    if (!LOADS_ROLE.has(route)) return await client.call(route, ...given)
    const [args, options] = given
    return await client.call(
      route,
      ...([args, { deadlineMs: Math.max(timeoutMs, LOADING_MS), ...options }] as typeof given)
    )
  }
})

/** Connect to an agent's API. */
export async function dial(addr: string, deadlineMs: number, credentials: Credentials = {}): Promise<Client> {
  const { connect } = await import('@hivemind/api')
  return await connect({ addr, deadlineMs, ...credentials })
}

function formOf(globals: GlobalValues, env: Environment): Form {
  const format = outputFormat(globals, env)
  return format === 'wide' ? 'table' : format
}

/** Whether to show more than fits a normal screen. JSON output always has everything. */
export const isWide = ({ globals, io: { env } }: Pick<Context, 'globals' | 'io'>): boolean =>
  outputFormat(globals, env) !== 'table'

/** Throw HIVE_CLI_INTERRUPTED after Ctrl-C. */
export function throwIfInterrupted(stop: AbortSignal, hint: string = errors.HIVE_CLI_INTERRUPTED.hint): void {
  if (stop.aborted) throw new HivemindError(errorOf('HIVE_CLI_INTERRUPTED', 'stopped waiting', { hint }))
}

/** Sleep; Ctrl-C ends it early. */
export const pause = (ms: number, stop: AbortSignal): Promise<void> =>
  sleep(ms, undefined, { signal: stop }).catch(() => {})
