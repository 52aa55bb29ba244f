/** `hivemind role update NAME [SOURCE]`. */
import { existsSync } from 'node:fs'
import type { Client, Role } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import { type Context, defineCommand, errorOf, usageError } from '@hivemind/command'
import { confirm, selectorOption, splitWords } from '@hivemind/command/input'
import { checkOption, dryRunOf, reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'
import { awaitReady, codeNote, followUpdate } from '@hivemind/command/roles'
import { earlierSettings } from './earlier-settings.ts'
import {
  distributeSource, ignorePermissionsOption, inPlaceOption, type RoleSource, type SourceOptions
} from './role-source.ts'
import { setOption, settingsOf, writeSettings } from './settings.ts'

const READY_MS = 120_000

export const roleUpdate = defineCommand({
  name: 'role update',
  about: 'Update a role on one node at a time, change its nodes, or show the progress of its update.',
  details: 'The agent first validates the new code and its settings. Then each holder replaces its process, and the ' +
    'next one follows when the new process is ready. When a process does not start or exits three times, the update ' +
    'stops with exit code 10 and that node returns to the old version. Fix the problem and use --resume, or use ' +
    '--abort to return to the old version everywhere. Unreachable nodes update when they are back. Ctrl-C stops the ' +
    'display, not the update. Without SOURCE, the command shows the running update; if there is none, it rolls out ' +
    'the directory of the role again, after confirmation on a terminal. The cluster keeps the code of the version ' +
    'before, for --abort and --rollback, unless the role is used in place. --on and -l change only the nodes, all at ' +
    'once, and wait until the role is ready there. Taking the role from a node needs a confirmation.',
  examples: [
    'hivemind role update pages /opt/roles/pages-1.1',
    'hivemind role update pages',
    'hivemind role update dns --set listen=0.0.0.0:53',
    'hivemind role update ssh-proxy --on a,c',
    'hivemind role update hivemind-role-pages --config \'{"directory":"/srv"}\' --detach',
    'hivemind role update pages --resume',
    'hivemind role update pages --abort',
    'hivemind role update pages --rollback'
  ],
  operands: [
    { name: 'NAME', about: 'Name of an enabled role.' },
    { name: 'SOURCE', about: 'Path or package of the new version.', optional: true }
  ],
  options: {
    config: { kind: 'text', short: 'c', value: 'JSON', about: 'All settings anew: a JSON object, or @FILE.' },
    set: { ...setOption, about: `${setOption.about} The others stay.` },
    unset: { kind: 'text', value: 'KEYS', repeats: ',', about: 'Reset settings to their defaults.' },
    on: {
      kind: 'text',
      value: 'NAMES',
      repeats: ',',
      about: 'All nodes that may run it from now on, separated by commas.'
    },
    selector: { ...selectorOption, about: 'From now on, nodes with these tags may run it; "" for all nodes.' },
    resume: { kind: 'flag', about: 'Continue at the node where the update stopped.' },
    abort: { kind: 'flag', about: 'Cancel the running update: return to the previous version everywhere.' },
    rollback: { kind: 'flag', about: 'Roll out the version and settings from before an update or a reset.' },
    'in-place': inPlaceOption,
    'ignore-permissions': ignorePermissionsOption,
    wait: {
      kind: 'duration',
      value: 'TIME',
      about: 'Maximum time to wait. The default is no limit; for new nodes, 2m.'
    },
    detach: { kind: 'flag', about: 'Return without waiting.' },
    'dry-run': checkOption,
    reason: reasonOption,
    yes: yesOption
  },
  async run ({ operands: [name = '', source], options }, context) {
    const { resume, abort, rollback, wait, detach, reason, 'dry-run': dryRun } = options
    const isNew = [source, options.config, options.set, options.unset].some(given => given !== undefined)
    if ([resume, abort, rollback].filter(Boolean).length > 1)
      throw usageError('only one of --resume, --abort and --rollback can be used')
    if ((resume || abort || rollback) && isNew)
      throw usageError('SOURCE and settings cannot be changed with --resume, --abort or --rollback')
    if ((resume || abort) && dryRun) throw usageError('--resume and --abort cannot be tried with --dry-run')
    if (options.on !== undefined || options.selector !== undefined) {
      if (!isNew && !resume && !abort && !rollback) return await changeNodes(context, name, options)
      throw usageError('--on and -l change only the nodes', 'Change the code or the settings with a second command.')
    }
    const client = await context.client()
    const { item: role } = await client.call('role-show', { params: { name } })
    const config = settingsOf(options, role.source, role.config)
    if (resume || abort) await decide(context, role, resume, reason)
    else if (role.update === null || isNew || rollback || dryRun) {
      if (!isNew && !rollback && !dryRun) await confirmAgain(context, options.yes, role)
      const text = source ?? (config === undefined ? '' : null)
      const next = rollback
        ? await previousOf(context, role)
        : { source: await nextSource(context, client, role, text, options), ...config !== undefined && { config } }
      if (isInPlace(role) && text !== null && next.source.at === role.source.at) context.progress.hint(codeNote(role))
      const reply = await writeSettings(
        context,
        options,
        () => config && role.config,
        async isTried =>
          await client.call('role-update', {
            params: { name },
            body: { ...next, ...dryRunOf(isTried), ...reasonOf(reason) }
          })
      )
      const { version, revision } = reply.item.role
      showWritten(context, reply, `updating ${name} to ${version}, revision ${revision}`)
    }
    return detach || abort || dryRun ? EXIT.ok : await followUpdate(context, name, wait)
  }
})

/** @param go - true to resume the update, false to abort it */
async function decide (context: Context, role: Role, go: boolean, reason: string | undefined): Promise<void> {
  const { name } = role
  const client = await context.client()
  const reply = await client.call('role-update-decide', { params: { name }, body: { go, ...reasonOf(reason) } })
  showWritten(context, reply, go ? `resumed the update of ${name}` : `returned ${name} to ${reply.item.role.version}`)
  if (!go && isInPlace(role)) context.progress.hint(codeNote(role))
}

/** A user who only wants to see an update that is over must not start another one. Scripts go on without a question. */
async function confirmAgain (context: Context, yes: boolean, { name, version, source }: Role): Promise<void> {
  const { io: { stdin, stderr }, output } = context
  if (stdin.isTTY !== true || stderr.isTTY !== true || output.form !== 'table') return
  context.progress.print(`No update of ${name} is running; its version is ${version}.`)
  await confirm(context, yes, name, `roll out ${source.packedFrom ?? source.at} again, one node at a time`)
}

const isInPlace = ({ source }: Role): boolean => source.type !== 'archive' && shippedRoleAt(source) === undefined

/** @param text - SOURCE; empty for what is in the directory of the role now, null for the same code */
async function nextSource (
  context: Context, client: Client, { source }: Role, text: string | null,
  options: SourceOptions & { readonly 'dry-run': boolean }
): Promise<RoleSource> {
  if (text !== null && text !== '') return await distributeSource(context, client, text, options, options['dry-run'])
  const { type, packedFrom = '' } = source
  if (text === null || type !== 'archive') return source
  if (existsSync(packedFrom)) return await distributeSource(context, client, packedFrom, options, options['dry-run'])
  throw usageError(`the role was packed from ${packedFrom}, which is not on this node`, 'Name the directory as SOURCE.')
}

/** Earlier code comes before earlier settings, which a second rollback would only swap again; a reset comes first. */
async function previousOf (
  context: Context, role: Role
): Promise<{ readonly source: RoleSource, readonly config: Role['config'] }> {
  const { name, source, previous } = role
  const earlier = await earlierSettings(await context.client(), role).catch((error: unknown) => {
    if (error instanceof HivemindError && error.code === 'HIVE_API_NO_ROUTE') return null // An agent of 0.1.1.
    throw error
  })
  if (earlier !== null && (earlier.wereReset || previous == null)) return { source, config: earlier.config }
  if (previous != null) return { source: previous.source, config: previous.config }
  const problem = `no earlier version of ${name} is kept, and the log of this node has no earlier settings for this one`
  throw new HivemindError(errorOf('HIVE_CLI_USAGE', problem, {
    hint: `Name its directory: hivemind role update ${name} DIR. For settings, try a node that has been a member longer.`
  }))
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

async function changeNodes (context: Context, name: string, options: NodeOptions): Promise<ExitCode> {
  const { on, selector = '', wait = READY_MS, detach, reason, 'dry-run': dryRun } = options
  const members = splitWords(on ?? '')
  if (on !== undefined && members.length === 0) throw usageError('--on names no node', 'For all nodes, use -l "".')
  const client = await context.client()
  const write = async (isTried: boolean) => await client.call('role-update', {
    params: { name }, body: { nodes: { members, selector }, ...dryRunOf(isTried), ...reasonOf(reason) }
  })
  const trial = await write(true)
  const dropped = await droppedHolders(client, name, members, selector)
  if (dropped.length > 0) {
    const action = `disable role ${name} on ${dropped.join(', ')}, which ends what it serves there`
    if (dryRun || options.yes) context.progress.print(`warning: this ${dryRun ? 'would' : 'will'} ${action}`)
    else await confirm(context, false, name, action)
  }
  const reply = dryRun ? trial : await write(false)
  const { role } = reply.item
  showWritten(context, reply, `changed the nodes of ${name}, revision ${role.revision}`)
  return detach || dryRun ? EXIT.ok : await awaitReady(context, role, wait)
}

/** The names of the nodes that hold a role, and are not among the given ones. */
async function droppedHolders (
  client: Client, role: string, members: readonly string[], selector: string
): Promise<string[]> {
  const [{ item }, { items: tagged }] = await Promise.all([
    client.call('role-show', { params: { name: role } }), client.call('member-list', { query: { selector } })
  ])
  const staying = tagged.filter(
    ({ id, name }) => members.length === 0 || members.includes(name) || members.includes(id)
  )
  return item.holding.filter(holder => !staying.some(({ id }) => id === holder.id)).map(({ name }) => name)
}
