/** Starts a new agent and waits until it answers; the options of `init` and `join`. */
import { existsSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'
import type { Client, Status } from '@hivemind/api'
import { EXIT, HivemindError, LIMITS, parseName, shellWord } from '@hivemind/base'
import { type Context, dial, parsedBy, pause, socketAddr, throwIfInterrupted } from '@hivemind/command'
import { type AgentSettings, assertUnused, lastError, removeSettings } from '@hivemind/command/local-agent'
import { formatDuration } from '@hivemind/command/output'
import { addressOptions, addressSettings, checkFree, defaultAddress } from './address-options.ts'
import { configureAndStart, exitError, type StartedAgent, waitOverError } from './start.ts'

const POLL_MS = 30

/**
 * Write an agent's settings and start it.
 *
 * @throws {HivemindError} HIVE_CLI_TAKEN, HIVE_CLI_USAGE; nothing was changed
 */
export async function startNewAgent(
  dataDir: string,
  settings: AgentSettings,
  token: string | null
): Promise<StartedAgent> {
  assertUnused(dataDir) // First, because an agent that runs here uses the port.
  await checkFree(settings.listen ?? [defaultAddress()])
  return await configureAndStart(dataDir, settings, token)
}

/**
 * Wait until an agent's API answers.
 *
 * @throws {HivemindError} the agent's last error when it exits; HIVE_CLI_WAIT_OVER; HIVE_CLI_INTERRUPTED
 */
export async function waitUntilAnswering(
  context: Context,
  dataDir: string,
  started: StartedAgent,
  waitMs: number
): Promise<Client> {
  return await pollWhileAlive(context, dataDir, started, waitMs, 'starting the agent', async () => {
    const obstacle = lastError(dataDir) // Of an agent that runs: it waits for an address or port.
    if (obstacle !== null) context.progress.step(`the agent waits: ${obstacle.message}`)
    if (!existsSync(join(dataDir, 'agent.sock'))) return null
    const client = await dial(socketAddr(dataDir), 2_000)
    try {
      await client.status()
      context.closing.push(() => client.close())
      return client
    } catch (error) {
      client.close()
      throw error
    }
  })
}

/** The settings keep the first name of a node, so only its agent knows of a rename. @returns null without an answer */
export async function presentName(dataDir: string): Promise<string | null> {
  const client = await dial(socketAddr(dataDir), 2_000).catch(() => null)
  if (client === null) return null
  const name = await client.status().then(
    status => status.name,
    () => null
  )
  client.close()
  return name
}

/** Wait until the agent leads its new cluster. */
export async function waitUntilLeading(
  context: Context,
  dataDir: string,
  started: StartedAgent,
  client: Client,
  waitMs: number
): Promise<Status> {
  return await pollWhileAlive(context, dataDir, started, waitMs, 'electing the leader', async () => {
    const status = await client.status()
    return status.leader?.id === status.id && !status.degraded && status.cluster !== null ? status : null
  })
}

/** Poll while the process runs. A temporary error is ignored. */
async function pollWhileAlive<Found>(
  context: Context,
  dataDir: string,
  started: StartedAgent,
  waitMs: number,
  doing: string,
  ask: () => Promise<Found | null>
): Promise<Found> {
  const { stop } = context.io
  const until = performance.now() + waitMs
  const hint = `The agent is still running, pid ${started.pid}. Check it with: hivemind status --data-dir ${shellWord(dataDir)}`
  context.progress.step(doing)
  for (;;) {
    if (started.ended() !== null) throw new HivemindError(exitError(dataDir, started))
    try {
      const found = await Promise.race([ask(), started.whenEnded.then(() => null)])
      if (found !== null) return found
    } catch (error) {
      if (
        !(error instanceof HivemindError) ||
        (error.details.exit !== EXIT.unreachable && error.details.retry === 'no')
      )
        throw error
    }
    if (performance.now() > until && started.ended() === null)
      throw await waitOverError(dataDir, `${doing} took longer than ${formatDuration(waitMs)}`, hint)
    await Promise.race([pause(POLL_MS, stop), started.whenEnded])
    throwIfInterrupted(stop, hint)
  }
}

/** Delete the settings of an agent that failed to start, so that the user can try again; then rethrow the error. */
export function cleanUpAndThrow(dataDir: string, started: StartedAgent, error: unknown): never {
  if (started.ended() !== null) removeSettings(dataDir)
  throw error
}

/** The default name of this node: its host name as a DNS label. */
export const defaultName = (): string =>
  (hostname().split('.')[0] ?? '')
    .toLowerCase()
    .replace(/[^a-z0-9-]/g, '-')
    .replace(/^-+|-+$/g, '')
    .slice(0, LIMITS.nameBytesMax) || 'node'

/** The name of a node, a DNS label. @throws {HivemindError} HIVE_CLI_USAGE */
export const checkedName = (name: string): string => parsedBy('the name of a node', () => parseName('label', name))

/** Options that `init` and `join` share. */
export const newAgentOptions = {
  name: {
    kind: 'text',
    value: 'NAME',
    about: 'Name of this node, a DNS label. The default is its host name.'
  },
  ...addressOptions,
  'log-level': {
    kind: 'text',
    value: 'LEVEL',
    choices: ['trace', 'debug', 'info', 'warn', 'error'],
    about: 'Log level of agent.log: trace, debug, info, warn or error.'
  },
  'retain-entries': {
    kind: 'count',
    value: 'N',
    about: 'Number of log entries to keep on disk before the latest snapshot. The agent chooses by default.'
  }
} as const

/** The contents of agent.json by these options. */
export function settingsFrom(
  options: {
    name: string | undefined
    listen: string | undefined
    advertise: string | undefined
    'log-level': string | undefined
    'retain-entries': number | undefined
  },
  start: AgentSettings['start']
): AgentSettings {
  return {
    name: checkedName(options.name ?? defaultName()),
    ...addressSettings(options),
    ...(options['log-level'] === undefined ? {} : { logLevel: options['log-level'] }),
    ...(options['retain-entries'] === undefined ? {} : { retainEntries: options['retain-entries'] }),
    start
  }
}
