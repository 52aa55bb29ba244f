/**
 * The steps to remove a node and its processes. Each step writes to the log, and the plan contains only what is left to
 * do, so the command can be repeated after an interruption.
 */
import type { Client, MemberShown, Process } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { waitForProcesses } from '../../../cluster/processes.ts'

interface RemovalStep {
  readonly do: 'drain' | 'tear-down' | 'stop' | 'wait' | 'remove-process' | 'remove-member'
  /** Name of the process; empty for a step about the node. */
  readonly process: string
  readonly about: string
}

interface RemovalOptions {
  readonly force: boolean
  readonly reason: string
  readonly waitMs: number
}

const hasEnded = ({ settled, state }: Process): boolean => settled && (state === 'OFFLINE' || state === 'FAILED')
/** The cluster refuses to remove a process whose desired state is online, even if the process has FAILED. */
const needsStop = ({ managed, wanted }: Process): boolean => managed && wanted === 'online'
const isUnreachable = ({ condition }: MemberShown): boolean => condition === 'unreachable'

/** The remaining steps, in order. */
export function removalPlan(
  member: MemberShown,
  processes: readonly Process[],
  tearsDown: boolean
): readonly RemovalStep[] {
  const { name } = member
  const running = isUnreachable(member) ? [] : processes.filter(process => !hasEnded(process) || needsStop(process))
  const keys = (process: Process): string => (process.keys.length === 0 ? '' : `, releasing ${process.keys.join(', ')}`)
  return [
    ...((processes.length > 0 || tearsDown) && member.draining !== true
      ? [{ do: 'drain', process: '', about: `drain ${name}` } as const]
      : []),
    ...(tearsDown ? [{ do: 'tear-down', process: '', about: `tear down ${name}` } as const] : []),
    ...running
      .filter(needsStop)
      .map(process => ({ do: 'stop', process: process.name, about: `stop ${process.name}` }) as const),
    ...running.map(
      process =>
        ({ do: 'wait', process: process.name, about: `wait until ${process.name} is OFFLINE or FAILED` }) as const
    ),
    ...processes.map(
      process =>
        ({ do: 'remove-process', process: process.name, about: `remove ${process.name}${keys(process)}` }) as const
    ),
    { do: 'remove-member', process: '', about: `remove ${name} permanently` }
  ]
}

/**
 * Check that the node may leave, before anything is stopped. The agent refuses a voter in the last step only.
 *
 * @throws {HivemindError} HIVE_MEMBER_IS_VOTER
 */
export function checkVoter({ name, raft }: MemberShown): void {
  if (raft === 'none') return
  throw new HivemindError({
    code: 'HIVE_MEMBER_IS_VOTER',
    message: `"${name}" is a ${raft}`,
    hint: `Remove it from the control plane first: hivemind cp remove ${name}.`,
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  })
}

/** Check that no unmanaged process prevents the removal. @throws {HivemindError} HIVE_PROCESS_ONLINE */
export async function checkUnmanaged(
  client: Client,
  member: MemberShown,
  processes: readonly Process[],
  { force }: Pick<RemovalOptions, 'force'>
): Promise<void> {
  if (force) return
  const hadEnded = ({ last }: Process): boolean => last === 'OFFLINE' || last === 'FAILED'
  for (const process of processes) {
    if (process.managed || hasEnded(process) || (isUnreachable(member) && hadEnded(process))) continue
    await client
      .call('process-remove', { params: { name: process.id }, query: { dryRun: 'true' } })
      .catch((error: unknown) => {
        throw forNode(error, member.name)
      })
  }
}

function forNode(error: unknown, node: string): unknown {
  if (!(error instanceof HivemindError) || error.code !== 'HIVE_PROCESS_ONLINE') return error
  const hint = `Stop it on ${node} and try again; or use hivemind node remove ${node} --force --reason TEXT.`
  return new HivemindError({ ...error.details, hint })
}

/** Run all steps except the last one. */
export async function removeProcesses(
  context: Context,
  member: MemberShown,
  processes: readonly Process[],
  { force, reason, waitMs }: RemovalOptions
): Promise<void> {
  if (processes.length === 0) return
  const client = await context.client()
  if (member.draining !== true) await client.call('member-drain', { params: { name: member.id }, body: { reason } })
  const away = isUnreachable(member)
  const running = away ? [] : processes.filter(process => process.managed && (!hasEnded(process) || needsStop(process)))
  for (const { id } of running.filter(needsStop))
    await client.call('process-want', { params: { name: id }, body: { wanted: 'offline', reason } })
  await waitForProcesses(
    context,
    running.map(({ id }) => id),
    waitMs
  )
  for (const process of processes) {
    // The state of processes on an unreachable node is unknown. Its agent stops them when it learns of its removal.
    const forced = away || (force && !process.managed)
    await client.call('process-remove', {
      params: { name: process.id },
      query: { force: forced ? 'true' : 'false', reason }
    })
    context.progress.done(`removed ${process.name}`)
  }
}
