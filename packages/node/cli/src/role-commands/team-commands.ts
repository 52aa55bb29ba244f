/** The commands of a team's roles. Only the agent knows them, and it may be absent. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Client, Role, RoleCommands } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import { type AnyCommand, type CommandIo, destinationOf, dial, findAgent, type GlobalValues } from '@hivemind/command'
import { commandOf } from './commands.ts'

/** An agent on this node connects at once, or there is none. */
const CONNECT_MS = 3_000
/** Time for the agent to list the commands of a role; it may have to load the role's code. */
const LIST_MS = 5_000
/** A role whose node has crashed works elsewhere after some five seconds. */
const MOVE_MS = 8_000
const RETRY_MS = 200

/** Where the agent is, and how long the user would wait for it. */
export type Location = Pick<GlobalValues, 'data-dir' | 'addr' | 'context'> & { readonly timeout?: number | undefined }

/** Names of the enabled roles. */
export interface Enabled {
  readonly shipped: readonly string[]
  readonly team: readonly string[]
  /** The roles that `team` names. */
  readonly teamRoles: readonly Role[]
}

export interface TeamCommands {
  readonly commands: readonly AnyCommand[]
  /** Roles whose commands are unknown, and why. */
  readonly silent: ReadonlyArray<{ readonly role: string; readonly problem: string }>
}
export const NO_COMMANDS: TeamCommands = { commands: [], silent: [] }

/** @returns the error when no agent tells which roles are enabled */
export async function withEnabledRoles<Result>(
  location: Location,
  io: CommandIo,
  use: (enabled: Enabled, client: Client) => Promise<Result>
): Promise<Result | HivemindError> {
  const deadlineMs = location.timeout ?? LIST_MS
  let client: Client | undefined
  try {
    const { addr, ...credentials } = await destinationOf(findAgent(location, io.env), io.env, deadlineMs, io.stop)
    client = await dial(addr, location.timeout ?? CONNECT_MS, credentials)
    const { items } = await client.call('role-list', {}, { deadlineMs })
    const { shipped = [], team = [] } = Object.groupBy(items, ({ source }) =>
      shippedRoleAt(source) === undefined ? 'team' : 'shipped'
    )
    return await use(
      { shipped: shipped.map(({ name }) => name), team: team.map(({ name }) => name), teamRoles: team },
      client
    )
  } catch (error) {
    if (error instanceof HivemindError) return error
    throw error
  } finally {
    client?.close()
  }
}

/** Whether a command's name and options are safe for completion scripts, which contain them without quoting. */
const isPlain = ({ name, options }: AnyCommand): boolean =>
  [name, ...Object.keys(options)].every(word => /^[A-Za-z][\w -]*$/.test(word))

async function commandsOf(client: Client, role: string): Promise<TeamCommands> {
  const ofTeam = (declared: RoleCommands['commands'][number]): AnyCommand => ({
    ...commandOf(role, declared),
    isOfTeam: true
  })
  try {
    const { items } = await client.call('command-list', { query: { role } }, { deadlineMs: LIST_MS })
    return {
      commands: items.flatMap(item => item.commands.map(ofTeam)).filter(isPlain),
      silent: []
    }
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return { commands: [], silent: [{ role, problem: error.message }] }
  }
}

/**
 * Ask the roles for their commands. A role may be starting or moving to another node, so silent roles are asked again
 * for some seconds, until `isEnough` accepts the result.
 */
export async function listTeamCommands(
  client: Client,
  roles: readonly string[],
  isEnough: (found: TeamCommands) => boolean = () => true
): Promise<TeamCommands> {
  const endMs = performance.now() + MOVE_MS
  for (;;) {
    const all = await Promise.all(roles.map(async role => await commandsOf(client, role)))
    const found = { commands: all.flatMap(({ commands }) => commands), silent: all.flatMap(({ silent }) => silent) }
    if (found.silent.length === 0 || isEnough(found) || performance.now() > endMs) return found
    await delay(RETRY_MS)
  }
}

/** All commands of the team's roles, for help and completion. The list is empty if no agent answers. */
export async function allTeamCommands(location: Location, io: CommandIo): Promise<readonly AnyCommand[]> {
  const found = await withEnabledRoles(location, io, async ({ team }, client) => await listTeamCommands(client, team))
  return found instanceof HivemindError ? [] : found.commands
}
