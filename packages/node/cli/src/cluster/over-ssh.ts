/**
 * What `setup` and `upgrade run` share: they find the cluster that is meant, confirm a plan, and work over ssh. This
 * computer remembers how ssh reaches the nodes in `~/.hivemind/setups.json`.
 */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { EXPIRY_WARNING_MS, readAccessToken, SETUP_TOKEN_PREFIX } from '@hivemind/api/internal'
import { type ExitCode, HivemindError } from '@hivemind/base'
import {
  type AgentLocation,
  type Context,
  destinationOf,
  dial,
  type Environment,
  errorOf,
  findAgent,
  isLocal,
  ownDestinationOf,
  readContexts,
  readPrivate,
  throwIfInterrupted,
  writePrivate
} from '@hivemind/command'
import { agrees, canAsk } from '@hivemind/command/input'
import { type KnownCluster, type Reporter, Ssh } from '@hivemind/installer'
import { PACKAGE_DIRECTORY, VERSION } from '../version.ts'

interface SetupRecord {
  /** A random ID, saved before the cluster is created, by which a repeated `setup` recognises its own cluster. */
  readonly id: string
  /** Whether the recovery key has yet to be shown. */
  readonly owesKey: boolean
  readonly cluster?: string
  /** The address of the context that `setup` has added. The user may have changed it since, as for a tunnel. */
  readonly addr?: string
  /** ID of the node to which that context leads. */
  readonly gateway?: string
  /** How ssh reaches each node, by its ID. */
  readonly destinations: Readonly<Record<string, string>>
}

export interface Target {
  readonly name: string
  readonly record: SetupRecord
  /** Null if there is no such cluster yet. */
  readonly known: KnownCluster | null
  readonly needsContext: boolean
  /** Whether the context is one that `setup` has added, or will add. */
  readonly ownsContext: boolean
  /** ID of the node to which the context leads, if that context does not answer. */
  readonly silentGateway?: string | undefined
}

const FILE = 'setups.json'
const UNAUTHORIZED = 401

const readRecords = (env: Environment): Readonly<Record<string, SetupRecord>> => readPrivate(env, FILE, {})

const recordOf = (env: Environment, name: string): SetupRecord =>
  new Map(Object.entries(readRecords(env))).get(name) ?? {
    id: randomBytes(6).toString('hex'),
    owesKey: false,
    destinations: {}
  }

export const changeRecord = (env: Environment, name: string, change: Partial<SetupRecord>): void =>
  writePrivate(env, FILE, { ...readRecords(env), [name]: { ...recordOf(env, name), ...change } })

/** The cluster of that name, or without a name the one that other commands use. A lab does not count. */
export async function findTarget(context: Context, given: string | undefined): Promise<Target> {
  const {
    io: { env },
    location
  } = context
  const name = given ?? location.context?.name ?? 'hivemind'
  const record = recordOf(env, name)
  const hasAgent = location.from !== 'lab' && (!isLocal(location) || existsSync(join(location.dataDir, 'member.json')))
  const agent =
    given === undefined && hasAgent
      ? location
      : Object.hasOwn(readContexts(env).contexts, name)
        ? locateContext(env, name)
        : null
  if (agent === null) return { name, record, known: null, needsContext: true, ownsContext: true }
  const { cluster, addr, destinations } = record
  const hasOurToken = readAccessToken(agent.context?.token ?? '')?.name.endsWith(`-${record.id}`) === true
  const isOurs = addr === agent.addr || hasOurToken
  const ownsContext = isOurs && agent.context !== undefined
  try {
    const { tokenEndsSoon, ...known } = await askCluster(context, agent, ownsContext)
    return { name, record, known: { ...known, destinations }, needsContext: tokenEndsSoon, ownsContext }
  } catch (error) {
    if (!(error instanceof HivemindError) || cluster === undefined || !isOurs) throw error
    // ssh still works when that agent is down or behind a jump host, and can replace a token that has expired.
    const needsContext = error.details.status === UNAUTHORIZED
    return {
      name,
      record,
      known: { id: cluster, destinations, members: [] },
      needsContext,
      ownsContext,
      silentGateway: record.gateway
    }
  }
}

export const locateContext = (env: Environment, name: string): AgentLocation =>
  findAgent({ 'data-dir': undefined, addr: undefined, context: name }, env)

/** @param ownsContext - whether `setup` has added the context. It must notice if that one needs a new node or token. */
export async function askCluster(
  { io: { env }, globals: { timeout } }: Context,
  agent: AgentLocation,
  ownsContext: boolean
): Promise<Omit<KnownCluster, 'destinations'> & { readonly tokenEndsSoon: boolean }> {
  const { addr, ...credentials } = ownsContext
    ? await ownDestinationOf(agent, env)
    : await destinationOf(agent, env, timeout)
  const client = await dial(addr, timeout, credentials)
  try {
    const token = ownsContext ? (await client.call('access-show')).item.token : null
    const tokenEndsSoon =
      token?.name.startsWith(SETUP_TOKEN_PREFIX) === true &&
      Date.parse(token.expiresAt) - Date.now() < EXPIRY_WARNING_MS
    return { id: (await client.status()).cluster?.id ?? '', members: await client.members(), tokenEndsSoon }
  } finally {
    client.close()
  }
}

/** The checkout from which this command runs; null if it is installed. */
export function findCheckout(): { readonly root: string; readonly version: string } | null {
  const root = join(PACKAGE_DIRECTORY, '../../..')
  return existsSync(join(root, 'packaging/debian-package.ts')) ? { root, version: VERSION } : null
}

export async function overSsh(
  context: Context,
  work: (tools: { readonly ssh: Ssh; readonly reporter: Reporter }) => Promise<ExitCode>
): Promise<ExitCode> {
  const { io, progress } = context
  io.cleansUp = true
  const ssh = new Ssh(io.stop, canAsk(context))
  try {
    return await work({ ssh, reporter: progress })
  } catch (error) {
    throwIfInterrupted(
      io.stop,
      'A step that has already started will run to completion. Run the command again for the remaining steps.'
    )
    throw error
  } finally {
    await ssh.close()
  }
}

/** Show a plan. @returns whether to perform it @throws {HivemindError} HIVE_CLI_UNCONFIRMED */
export async function confirmPlan(
  context: Context,
  plan: string,
  options: { readonly yes: boolean; readonly 'dry-run': boolean }
): Promise<boolean> {
  context.progress.clear()
  context.progress.print(`\n${plan}\n`)
  if (options['dry-run']) return false
  if (options.yes || (await agrees(context, 'Go on?'))) return true
  throw new HivemindError(
    errorOf('HIVE_CLI_UNCONFIRMED', 'the plan was not confirmed', { hint: 'Answer y, or add --yes.' })
  )
}
