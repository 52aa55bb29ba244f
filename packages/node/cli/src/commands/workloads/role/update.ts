/**
 * The parts of `role update`: it finds the next or the previous version, resumes or aborts an update, and changes the
 * nodes of a role. The state keeps only earlier code, so a rollback of settings searches the log for them.
 */

import { existsSync } from 'node:fs'
import type { Client, LogRow, Role } from '@hivemind/api'
import { canonical, EXIT, type ExitCode, HivemindError, relayedWarnings } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import { type Context, errorOf, usageError } from '@hivemind/command'
import { announce, confirm, splitWords, tryAccepting } from '@hivemind/command/input'
import { dryRunOf, reasonOf, showWritten } from '@hivemind/command/output'
import { awaitReady, codeNote } from '@hivemind/command/roles'
import { departureOf, isChosen, type Node } from '../../../roles/departures.ts'
import { forecastRole } from '../../../roles/forecast.ts'
import { distributeSource, type RoleSource, type SourceOptions } from '../../../roles/source.ts'
import { warningOf } from '../../../warning-types.ts'

const READY_MS = 120_000

/** @param go - true to resume the update, false to abort it */
export async function resumeOrAbort(
  context: Context,
  role: Role,
  go: boolean,
  reason: string | undefined
): Promise<void> {
  const { name } = role
  const client = await context.client()
  const reply = await client.call('role-update-decide', { params: { name }, body: { go, ...reasonOf(reason) } })
  showWritten(context, reply, go ? `resumed the update of ${name}` : `returned ${name} to ${reply.item.role.version}`)
  if (go && role.update?.source.type === 'archive')
    context.progress.hint(
      'this is the code that was packed when the update began. For changed code, use ' + '--abort and update again.'
    )
  if (!go && isInPlace(role)) context.progress.hint(codeNote(role))
}

/** A user who only wants to see an update that is over must not start another one. Scripts go on without a question. */
export async function confirmAgain(context: Context, yes: boolean, { name, version, source }: Role): Promise<void> {
  const {
    io: { stdin, stderr },
    output
  } = context
  if (stdin.isTTY !== true || stderr.isTTY !== true || output.form !== 'table') return
  context.progress.print(`No update of ${name} is running; its version is ${version}.`)
  await confirm(context, yes, name, `roll out ${source.packedFrom ?? source.at} again, one node at a time`)
}

export const isInPlace = ({ source }: Role): boolean => source.type !== 'archive' && shippedRoleAt(source) === undefined

/** @param text - SOURCE; empty for what is in the directory of the role now, null for the same code */
export async function nextSource(
  context: Context,
  client: Client,
  { source }: Role,
  text: string | null,
  options: SourceOptions & { readonly 'dry-run': boolean }
): Promise<RoleSource> {
  if (text !== null && text !== '') return await distributeSource(context, client, text, options, options['dry-run'])
  const { type, packedFrom = '' } = source
  if (text === null || type !== 'archive') return source
  if (existsSync(packedFrom)) return await distributeSource(context, client, packedFrom, options, options['dry-run'])
  throw usageError(`the role was packed from ${packedFrom}, which is not on this node`, 'Give the directory as SOURCE.')
}

/**
 * Choose what `--rollback` asks for: the previous version, to which the agent adds the settings that were changed after
 * the release. A role without one returns to its earlier settings.
 */
export async function previousOf(
  context: Context,
  role: Role
): Promise<{ readonly source: RoleSource; readonly config: Role['config'] }> {
  const { name, source, previous } = role
  if (previous != null) return { source: previous.source, config: previous.config }
  const config = await earlierSettings(await context.client(), role)
  if (config !== null) return { source, config }
  const problem = `no earlier version of ${name} is kept, and this node's log has no earlier settings for this version`
  throw new HivemindError(
    errorOf('HIVE_CLI_USAGE', problem, {
      hint:
        role.update == null
          ? `Specify its directory: hivemind role update ${name} DIR. For settings, try a node that has been a ` +
            'member longer.'
          : `To take back the update that is underway: hivemind role update ${name} --abort`
    })
  )
}

/** An agent of 0.1.8 does not merge settings. If any was changed after the release, all present values stay. */
export async function rollbackSettingsForOlderAgent(client: Client, role: Role): Promise<Role['config'] | undefined> {
  if (role.previous == null || (await earlierSettings(client, role)) === null) return undefined
  return { ...role.previous.config, ...role.config }
}

interface NodeOptions {
  readonly on: string | undefined
  readonly selector: string | undefined
  readonly wait: number | undefined
  readonly detach: boolean
  readonly yes: boolean
  readonly 'dry-run': boolean
  readonly reason: string | undefined
}

export async function changeNodes(context: Context, name: string, options: NodeOptions): Promise<ExitCode> {
  const { on, selector = '', wait = READY_MS, detach, reason, 'dry-run': dryRun } = options
  const members = splitWords(on ?? '')
  if (on !== undefined && members.length === 0) throw usageError('--on names no node', 'For all nodes, use -l "".')
  const client = await context.client()
  const write = async (isTried: boolean, accept?: string[]) =>
    await client.call('role-update', {
      params: { name },
      body: { nodes: { members, selector }, accept, ...dryRunOf(isTried), ...reasonOf(reason) }
    })
  const { result: trial, losses } = await tryAccepting(async accept => await write(true, accept))
  const [{ item: present }, nodes] = await Promise.all([
    client.call('role-show', { params: { name } }),
    client.members()
  ])
  const isEligible = (node: Node): boolean => isChosen({ members, selector }, node)
  const dropped = departureOf(name, nodes, nodes.filter(isEligible))?.nodes ?? []
  await announce(context, [...relayedWarnings(trial.item.role.warnings), ...losses], {
    yes: options.yes || dropped.length > 0,
    dryRun
  })
  if (dropped.length > 0) {
    await announce(context, await forecastRole(context, present, { isEligible, namesNodes: true }), {
      yes: true,
      dryRun
    })
    const action = `disable role ${name} on ${dropped.join(', ')}, which stops what it serves there`
    if (dryRun || options.yes)
      context.progress.warn(warningOf('role-stops', `this ${dryRun ? 'would' : 'will'} ${action}`))
    else await confirm(context, false, name, action)
  }
  const reply = dryRun ? trial : await write(false)
  const { role } = reply.item
  showWritten(context, reply, `changed the nodes of ${name}, revision ${role.revision}`)
  return detach || dryRun ? EXIT.ok : await awaitReady(context, role, wait)
}

/** What the entries that enable or update a role have in common. */
interface Revision extends Pick<Role, 'version' | 'source' | 'config'> {
  readonly role: string
  /** The revision that it replaces. */
  readonly from: number
}

/** @returns null if the last change was one of the code, or if the log of this node tells of none */
async function earlierSettings(client: Client, role: Role): Promise<Role['config'] | null> {
  let laterFrom = role.revision
  let isAborted = false
  for await (const { type, payload } of entriesOf(client, role)) {
    const body = Object(payload) as Partial<Revision> & {
      readonly go?: boolean
      readonly enables?: readonly Revision[]
    }
    if (type === 'role-update-decided' && body.role === role.name && body.go === false) isAborted = true
    const written = type === 'role-enabled' || type === 'role-update-begun' ? [body as Revision] : (body.enables ?? [])
    const revision = written.find(one => one.role === role.name)
    if (revision === undefined) continue
    const isVoid = revision.from >= laterFrom || (isAborted && type === 'role-update-begun')
    if (type === 'role-update-begun') isAborted = false
    if (isVoid) continue
    if (revision.source.at !== role.source.at || revision.version !== role.version) return null
    if (canonical(revision.config) !== canonical(role.config)) return revision.config
    if (revision.from === 0) return null
    laterFrom = revision.from
  }
  return null
}

/** Entries that name a role, the latest first. */
async function* entriesOf(client: Client, { name, changedIndex }: Role): AsyncGenerator<LogRow, void, void> {
  for (let through: number | null = changedIndex; through !== null;) {
    const query: { object: string; through: number } = { object: name, through }
    const { items, page } = await client.call('log-search', { query })
    yield* items.filter(({ kind }) => kind === 'decision')
    through = page.next
  }
}
