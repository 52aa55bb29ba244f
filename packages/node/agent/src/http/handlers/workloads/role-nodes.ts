/** The handlers for what the nodes of a role report about it: its processes, messages, facts and commands. */
import type { RoleCommands, RoleFacts, RoleHere, RoleNode } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { roleMessage } from '@hivemind/api/requests'
import { HivemindError, type NodeId } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import { holdersOf, isUnreachable, type Role, runsOn } from '@hivemind/control'
import { LIST_COMMANDS } from '@hivemind/role/protocol'
import { timeText } from '../../../os/time.ts'
import type { ConsumerStatus, LocalRoleStatus } from '../../../roles/process/local-status.ts'
import { HIDDEN_OUTPUT, withoutOutput } from '../../../roles/process/withheld-errors.ts'
import type { FromNode } from '../../../roles/reach/role-reach.ts'
import { type AnyCall, type Call, type HandlersOf, list } from '../../call/call.ts'
import { memberNamed, unknownRole } from '../../call/lookups.ts'
import { catchUp } from '../../call/write-commands.ts'
import { mayReadOutput, replyOfVoter } from './role-errors.ts'

/** A list should not wait for a node that is slow. */
const NODE_MS = 2_000
/** How many nodes that do not hold a role are asked for its messages. */
const OTHERS_MAX = 64
const NEVER_ABORTED = new AbortController().signal

export const handlers: HandlersOf<'role-nodes'> = {
  async 'role-nodes'(call) {
    const {
      params: { name },
      query: { on, messages },
      node
    } = call
    if (!node.control().roles.has(name)) await catchUp(call)
    if (on === undefined && !node.control().roles.has(name)) throw unknownRole(node.control(), name)
    const member = on === undefined ? null : (await memberNamed(call, on)).id
    const rowsOfVoter = async (): Promise<RoleNode[] | undefined> =>
      member === node.view().self ? undefined : (await replyOfVoter('role-nodes', call))?.items
    if (messages !== undefined && mayReadOutput(call.caller))
      return list(call, 'RoleNodeList', ((await rowsOfVoter()) ?? (await rowsWithMessages(call, member))).sort(byNode))
    const rows = await statusRows(call, member)
    return list(call, 'RoleNodeList', ((rows.some(hasError) ? await rowsOfVoter() : undefined) ?? rows).sort(byNode))
  },

  async 'role-facts'(call) {
    const {
      node,
      params: { name }
    } = call
    if (!node.control().roles.has(name)) await catchUp(call)
    const reach = await node.roleReach()
    const rows: RoleFacts[] = []
    for (const [topic, role] of publishersOf(call)) {
      const answers = reach.askAll(role, 'role-facts', { role, topic }, timeLimit(call), NEVER_ABORTED)
      for await (const { node: id, part, error } of answers) {
        const published =
          part == null
            ? { at: null, ageMs: null, facts: {} }
            : {
                at: timeText(part.at),
                ageMs: Math.max(0, node.now() - part.at),
                facts: part.facts as RoleFacts['facts']
              }
        const problem = error === undefined ? {} : { problem: error.message }
        rows.push({ topic, node: nameOf(call, id), ...published, ...problem })
      }
    }
    return list(call, 'RoleFactsList', rows.sort(byNode))
  },

  async 'command-list'(call) {
    const { role: wanted } = call.query
    const roles = [...call.node.control().roles.values()].filter(({ id }) => wanted === undefined || id === wanted)
    const found = await Promise.allSettled(roles.map(async role => await commandsOf(call, role)))
    const [only] = found
    if (wanted !== undefined && only?.status === 'rejected') throw only.reason
    const items = found.map(
      (one, at): RoleCommands =>
        one.status === 'fulfilled'
          ? one.value
          : { role: roles[at]?.id ?? '', commands: [], problem: (one.reason as Error).message }
    )
    return list(
      call,
      'RoleCommandsList',
      items.filter(({ commands, problem }) => commands.length > 0 || problem !== undefined)
    )
  }
}

const hasError = ({ here }: RoleNode): boolean =>
  here !== null &&
  (here.problem !== '' ||
    here.words.includes(HIDDEN_OUTPUT) ||
    here.consumers?.some(({ state }) => state === 'failing') === true)

/** @param member - null for all holders */
async function statusRows(call: Call<'role-nodes'>, member: NodeId | null): Promise<RoleNode[]> {
  const {
    params: { name },
    node,
    caller
  } = call
  const reach = await node.roleReach()
  const input = { role: name, withPrograms: mayReadOutput(caller) }
  const answers =
    member === null
      ? reach.askAll(name, 'role-status', input, timeLimit(call), NEVER_ABORTED)
      : reach.askNode(member, 'role-status', input, timeLimit(call), NEVER_ABORTED)
  const rows: RoleNode[] = []
  for await (const { node: id, part, error } of answers) {
    const { programs, ...status } = (part ?? {}) as Pick<RoleNode, 'programs'>
    const here = part == null ? null : hereOf(status as LocalRoleStatus, mayReadOutput(caller))
    const row = { node: nameOf(call, id), here, ...(programs !== undefined && { programs }) }
    rows.push({ ...row, ...(error && { problem: error.message, isUnreachable: isUnreachable(node.control(), id) }) })
  }
  return rows
}

/** A role that has moved has left the reason on its former node, so the nodes that could hold it are asked too. */
async function rowsWithMessages(call: Call<'role-nodes'>, member: NodeId | null): Promise<RoleNode[]> {
  const control = call.node.control()
  const role = control.roles.get(call.params.name)
  const holders = role === undefined ? [] : holdersOf(control, role)
  const others = [...control.members.keys()].filter(
    id => role !== undefined && runsOn(control, role, id) && !isUnreachable(control, id) && !holders.includes(id)
  )
  const isVacant = member === null && holders.length === 0 && others.length > 0
  const rows = new Map((isVacant ? [] : await statusRows(call, member)).map(row => [row.node, row]))
  await Promise.all(
    (member === null ? [...holders, ...others.slice(0, OTHERS_MAX)] : [member]).map(async id => {
      const node = nameOf(call, id)
      const row = rows.get(node)
      const messages = row?.problem === undefined ? await messagesOf(call, id) : undefined
      if (messages !== undefined && (row !== undefined || messages.length > 0))
        rows.set(node, { node, here: null, ...row, messages })
    })
  )
  return [...rows.values()]
}

/** @returns undefined if the node does not give them */
async function messagesOf(call: Call<'role-nodes'>, id: NodeId): Promise<RoleNode['messages']> {
  const {
    params: { name: role },
    query: { messages: count = 1, since }
  } = call
  const query = { role, count, sinceMs: since === undefined ? 0 : Date.parse(since) }
  const reach = await call.node.roleReach()
  try {
    for await (const { part } of reach.askNode(id, 'role-messages', query, timeLimit(call), NEVER_ABORTED))
      return roleMessage.array().safeParse(part).data
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
  }
  return undefined
}

const nameOf = ({ node }: Pick<AnyCall, 'node'>, id: FromNode<unknown>['node']): string =>
  node.control().members.get(id)?.name ?? id

const byNode = (one: { readonly node: string }, other: { readonly node: string }): number =>
  one.node < other.node ? -1 : 1

const timeLimit = ({ deadlineMs }: AnyCall): number => Math.min(deadlineMs, NODE_MS)

type ShownConsumer = NonNullable<RoleHere['consumers']>[number]

/** The other fields serve only `role seek` and the problems. */
const shownConsumer = ({ name, state, position, index, lag, entry, error }: ConsumerStatus): ShownConsumer => ({
  name,
  state,
  position,
  index,
  lag,
  entry,
  error
})

/** @param withOutput - a holder of release 0.1.8 gives its output to everybody */
export const hereOf = (
  { words, missingPackages = [], missingSecrets = [], consumers, ...status }: LocalRoleStatus,
  withOutput: boolean
): RoleHere => ({
  ...status,
  words: [...(withOutput ? words : withoutOutput(words))],
  missingPackages: [...missingPackages],
  missingSecrets: [...missingSecrets],
  ...(consumers && { consumers: consumers.map(shownConsumer) })
})

/** Roles that publish on a topic, or one role with all its topics. */
function publishersOf(call: Call<'role-facts'>): ReadonlyArray<readonly [topic: string, role: string]> {
  const {
    params: { name },
    node
  } = call
  const roles = node.control().roles
  const role = roles.get(name)
  const found =
    role === undefined
      ? [...roles.values()]
          .filter(({ publishes = [] }) => publishes.includes(name))
          .map(({ id }) => [name, id] as const)
      : (role.publishes ?? []).map(topic => [topic, name] as const)
  if (found.length > 0 || role !== undefined) return found
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `there is no role or topic "${name}"`, {
      hint: 'List the roles: hivemind role list.'
    })
  )
}

/** The commands of each role, cached for its revision, so that they are also known while the role changes nodes. */
const commandCache = new Map<string, { readonly of: string; readonly commands: RoleCommands['commands'] }>()

/** Whether a role declares that an ask can be answered from the log. Only such asks start a stand-in process. */
export function isFromLog(role: Role | undefined, ask: string): boolean {
  if (role === undefined) return false
  // The client of a shipped role also sends asks that belong to no declared command, as `app logs` does.
  const shipped = shippedRoleAt(role.source)
  if (shipped !== undefined) return shipped.asks.some(({ name, fromLog }) => name === ask && fromLog === true)
  const { commands = [] } = commandCache.get(role.id) ?? {}
  return commands.some(command => command.ask === ask && command.fromLog === true)
}

async function commandsOf(call: Call<'command-list'>, role: Role): Promise<RoleCommands> {
  const of = `${role.revision} ${role.version} ${role.source.at}`
  const before = commandCache.get(role.id)
  if (before?.of === of) return { role: role.id, commands: before.commands }
  const reach = await call.node.roleReach()
  const answers = reach.askAny(role.id, 'role-commands', { role: role.id }, timeLimit(call), NEVER_ABORTED)
  let commands: RoleCommands['commands'] = []
  try {
    for await (const { part } of answers) commands = [...(part ?? [])] // Reading to the end closes the stream.
  } catch (error) {
    if (call.query.role === undefined) throw error
    commands = (await reach
      .askStandby(role.id, LIST_COMMANDS, {}, call.deadlineMs)
      .catch(() => Promise.reject(error))) as RoleCommands['commands']
  }
  commandCache.set(role.id, { of, commands })
  return { role: role.id, commands }
}
