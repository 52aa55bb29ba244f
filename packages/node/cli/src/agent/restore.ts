/** Creates the data directory of a new cluster from a file, for `backup restore` and `state import`. */

import { shellWord } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { readRecoveryKey } from '@hivemind/command/input'
import { localActor, runOffline, waitingPid } from '@hivemind/command/local-agent'
import { dryRunOption, fields, reasonOption } from '@hivemind/command/output'
import { warningOf } from '../warning-types.ts'
import { addressOptions, addressSettings } from './address-options.ts'
import { checkedName, defaultName, waitUntilAnswering, waitUntilLeading } from './first-start.ts'
import { startAgent, watchProcess } from './start.ts'

export interface Restored {
  readonly id: string
  readonly dataDir: string
  readonly cluster: { readonly id: string; readonly name: string }
  readonly index: number
  readonly chain: string
  readonly stateHash: string
  readonly entries: number
  readonly lost: number
  /** `roles` start with the agent unless `paused`. `jobs` and `rolesOnHold` wait for `backup resume`. */
  readonly work: Readonly<Record<'roles' | 'jobs' | 'rolesWithoutNode' | 'rolesOnHold', readonly string[]>> & {
    readonly namingNodes: ReadonlyArray<{ readonly role: string; readonly namesAll: boolean }>
  }
  readonly paused: boolean
  readonly secrets: { readonly readable: number; readonly unreadable: readonly string[]; readonly keys: number }
  readonly written: ForcedEntry
  /** Of the agent, if it runs already. */
  readonly pid?: number
}

export const restoreOptions = {
  name: { kind: 'text', value: 'NAME', about: 'Name of the new node. The default is its host name.' },
  ...addressOptions,
  paused: {
    kind: 'flag',
    about: 'Keep all roles and scheduled jobs off until you start them. Use this if the old cluster may be running.'
  },
  'recovery-key-file': {
    kind: 'text',
    value: 'FILE',
    about: 'File with the recovery key; - for stdin. Without it, secrets are unreadable until hivemind secret unlock.'
  },
  'dry-run': dryRunOption,
  reason: reasonOption
} as const

export interface RestoreGiven {
  readonly name: string | undefined
  readonly listen: string | undefined
  readonly advertise: string | undefined
  readonly paused: boolean
  readonly 'recovery-key-file'?: string | undefined
  readonly 'dry-run': boolean
  readonly reason: string | undefined
  /** If its file was read already. */
  readonly recoveryKey?: string
}

/** A long log takes a while to read. */
const START_MS = 300_000

/** Create a data directory from a backup or an exported state. */
export async function restore(
  context: Pick<Context, 'progress' | 'io'>,
  type: 'backup-restore' | 'state-import',
  file: string,
  dataDir: string,
  given: RestoreGiven
): Promise<Restored> {
  const keyFile = given['recovery-key-file']
  const recoveryKey = given.recoveryKey ?? (keyFile === undefined ? undefined : await readRecoveryKey(context, keyFile))
  return await runOffline<Restored>(context, {
    type,
    file,
    dataDir,
    name: checkedName(given.name ?? defaultName()),
    ...addressSettings(given),
    ...(recoveryKey !== undefined && { recoveryKey }),
    paused: given.paused,
    dryRun: given['dry-run'],
    reason: given.reason ?? '',
    actor: localActor()
  })
}

/** Restore into this node's data directory. An agent that waits there, as the package's service does, takes over. */
export async function restoreHere(
  context: Context,
  type: Parameters<typeof restore>[1],
  file: string,
  given: RestoreGiven & { readonly starts?: true }
): Promise<Restored> {
  const { dataDir } = context.location
  const waiting = waitingPid(dataDir)
  const restored = await restore(context, type, file, dataDir, given)
  if (given['dry-run'] || (waiting === null && given.starts !== true)) return restored
  const started = waiting === null ? await startAgent(dataDir) : watchProcess(dataDir, waiting)
  const client = await waitUntilAnswering(context, dataDir, started, START_MS)
  await waitUntilLeading(context, dataDir, started, client, START_MS)
  context.progress.done(`the agent runs, pid ${started.pid}`)
  return { ...restored, pid: started.pid }
}

export function showRestored(context: Context, kind: string, restored: Restored, dryRun: boolean): void {
  const { cluster, index, entries, lost, work, paused, secrets, written, dataDir, id } = restored
  context.output.show({
    kind,
    item: restored,
    text: style =>
      fields(style, [
        ['cluster', `${cluster.name} (${cluster.id})`],
        ['log', entries === 0 ? `none; the state is as of entry ${index}` : `${entries} entries, up to ${index}`],
        ['epoch', written.epoch],
        ['voter', id],
        ['excluded', `${lost} old nodes; they can join again after hivemind agent reset`],
        ['directory', dataDir],
        ...secretRows(secrets),
        paused
          ? ['paused', workText({ roles: work.roles, jobs: work.jobs }) || 'no roles or jobs']
          : ['starts', workText({ roles: work.roles }) || 'no roles'],
        ...heldRows(work),
        ...placelessRows(work)
      ])
  })
  if (context.output.form !== 'table') return
  warnOfCancelled(context, written.cancelledTasks)
  if (dryRun) return context.progress.hint('(dry run: nothing was changed)')
  if (restored.pid === undefined) context.progress.hint(`next: hivemind agent start --data-dir ${shellWord(dataDir)}`)
  explainRevoked(context, written.revoked, dataDir)
  if (secrets.unreadable.length > 0)
    context.progress.hint(
      'then make the secrets readable: hivemind secret unlock. Without the recovery key, set them again.'
    )
  if (work.rolesWithoutNode.length > 0)
    context.progress.hint(
      'then assign a node to each role that has none (its settings are kept): hivemind node add NODE --role ROLE'
    )
  if (paused && work.roles.length + work.jobs.length > 0)
    context.progress.hint(
      'then start each when you are ready: hivemind node add NODE --role ROLE; hivemind cron resume JOB'
    )
  if (heldRows(work).length > 0)
    context.progress.hint('then, once the old cluster has stopped, resume what is on hold: hivemind backup resume')
  if (!paused && work.roles.length > 0)
    context.progress.hint(
      'These roles start with the agent. If the old cluster may still run them, stop the agent, run hivemind agent ' +
        'reset and restore with --paused.'
    )
}

function heldRows({ rolesOnHold: roles, jobs }: Restored['work']): ReadonlyArray<readonly [string, string]> {
  const text = workText({ 'consumers and schedules of': roles, jobs })
  return text === '' ? [] : [['on hold', text]]
}

function secretRows({ readable, unreadable }: Restored['secrets']): ReadonlyArray<readonly [string, string]> {
  if (readable + unreadable.length === 0) return []
  return [['secrets', unreadable.length === 0 ? `${readable} readable` : `unreadable: ${unreadable.join(', ')}`]]
}

const placelessRows = ({ rolesWithoutNode: roles }: Restored['work']): ReadonlyArray<readonly [string, string]> =>
  roles.length === 0 ? [] : [['nowhere', `roles ${roles.join(', ')}: they were enabled for nodes that are gone`]]

/** Such as "roles a, b; jobs c"; empty if all lists are. */
export const workText = (lists: Readonly<Record<string, readonly string[]>>): string =>
  Object.entries(lists)
    .flatMap(([what, names]) => (names.length === 0 ? [] : `${what} ${names.join(', ')}`))
    .join('; ')

/** Say how people get in after a restore or a recovery has ended their tokens. */
export function explainRevoked({ progress }: Pick<Context, 'progress'>, tokens: number, dataDir: string): void {
  if (tokens === 0) return
  progress.hint(
    `All tokens and login links are now invalid (${tokens}). Commands on this machine need no token. Check ` +
      '"hivemind person list" for people who were removed in the meantime, then create a login link for an admin: ' +
      `hivemind person link NAME --data-dir ${shellWord(dataDir)}`
  )
}

export function warnOfCancelled({ progress }: Pick<Context, 'progress'>, tasks: readonly string[]): void {
  if (tasks.length === 0) return
  progress.warn(
    warningOf(
      'tasks-in-doubt',
      `this cancels the tasks ${tasks.join(', ')}. They may have run in the lost part of the ` +
        'log, and are not repeatable, or are queued behind such a task. For each that has not run: hivemind task retry ID'
    )
  )
}

/** The entry with which a recovery or a restore begins, and the tokens and tasks that it has ended. */
export interface ForcedEntry {
  readonly index: number
  readonly term: number
  readonly epoch: number
  readonly txid: string
  readonly revoked: number
  readonly cancelledTasks: readonly string[]
}
