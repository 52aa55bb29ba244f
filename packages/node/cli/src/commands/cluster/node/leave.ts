/** `hivemind leave`: removes this node from its cluster. It is torn down first, and a voter gives up its vote. */
import type { Client, Status } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, isLocal, pause } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { lastError, runningPid } from '@hivemind/command/local-agent'
import { reasonOf, reasonOption, showWritten, yesOption } from '@hivemind/command/output'
import { checkNoData, explainRemoval } from '../../../cluster/node-data.ts'
import { adviseRotation, waitForVoterChange } from '../../../cluster/voters.ts'
import { acceptedSkips, checkDeparture, tearDown, willTearDown } from './teardown.ts'

const POLL_MS = 50
/** After these errors the node has changed, but its agent goes on. */
const TEARDOWN_ERRORS = ['HIVE_LOSS_REFUSED', 'HIVE_MEMBER_LEAVING', 'HIVE_MEMBER_STAYS']

export const leave = defineCommand({
  name: 'leave',
  about: 'Remove this node from the cluster permanently.',
  details:
    'To stop the agent temporarily, use hivemind agent stop instead: the node remains a member. Leaving ' +
    'requires a quorum. The node is drained, and its roles tear it down. If one of them fails, the node stays a ' +
    'member that serves nothing. A voter then leaves the control plane, unless the quorum would be lost. The agent ' +
    'stops afterwards.',
  examples: ['hivemind leave --reason "replaced by px-14"', 'hivemind leave --yes'],
  operands: [],
  options: {
    force: {
      kind: 'flag',
      about: 'Leave without waiting for the teardown, even if this node has guests. Their disks stay on it.'
    },
    reason: reasonOption,
    yes: yesOption,
    wait: {
      kind: 'duration',
      value: 'TIME',
      default: '10m',
      about: 'Maximum time for each step: the drain, the teardown, and leaving the control plane.'
    }
  },
  async run({ options }, context) {
    const client = await context.client('this-agent')
    const self = (await client.call('status')).item
    const member = self.cluster === null ? null : (await client.call('member-show', { params: { name: self.id } })).item
    if (member !== null && !options.force) checkNoData(member, 'leave')
    const force = options.force ? { force: true } : {}
    const cluster = self.cluster?.name ?? 'its cluster'
    if (member !== null) await explainRemoval(context, member)
    await confirm(context, options.yes, self.name, `permanently remove ${self.name} from ${cluster}`)
    if (member !== null && willTearDown(member, options.force)) {
      await checkDeparture(client, member)
      await tearDown(context, client, member, { reason: options.reason, waitMs: options.wait })
    }
    const skips = member === null ? [] : acceptedSkips(context, member)
    const accept = skips.length === 0 ? {} : { accept: [...skips] }
    await stopVoting(context, client, self, options.reason, options.wait)
    try {
      const reply = await client.call('leave', { body: { ...reasonOf(options.reason), ...force, ...accept } })
      showWritten(context, reply, `${reply.item.member.name} left`)
    } catch (error) {
      if (!(await endedByLeaving(context, error, options.wait))) throw error
      context.calls.skipWait() // No agent is left to ask.
      const { id, name } = self
      context.output.show({ kind: 'MemberLeft', item: { member: { id, name } }, text: () => `${name} left` })
    }
    return EXIT.ok
  }
})

/** Remove a voter from the control plane before it leaves, so that the quorum is never lost. */
async function stopVoting(
  context: Context,
  client: Client,
  self: Status,
  reason: string | undefined,
  waitMs: number
): Promise<void> {
  const { items } = await client.call('control-plane-list')
  if (!items.some(({ id }) => id === self.id)) return
  await client.call('control-plane-remove', { params: { name: self.id }, query: reasonOf(reason) })
  await waitForVoterChange(context, client, self, 'none', waitMs)
  adviseRotation(context, self.name)
}

/** The other nodes may disconnect this agent before it can answer; its last error then shows that it left. */
async function endedByLeaving(context: Context, error: unknown, waitMs: number): Promise<boolean> {
  const {
    location,
    io: { stop }
  } = context
  if (error instanceof HivemindError && error.code === 'HIVE_MEMBER_LEFT') return true
  if (!(error instanceof HivemindError) || error.details.changed !== 'unknown' || !isLocal(location)) return false
  if (TEARDOWN_ERRORS.includes(error.code)) return false
  const until = performance.now() + waitMs
  while (runningPid(location.dataDir) !== null && performance.now() < until && !stop.aborted) await pause(POLL_MS, stop)
  return lastError(location.dataDir)?.code === 'HIVE_MEMBER_LEFT'
}
