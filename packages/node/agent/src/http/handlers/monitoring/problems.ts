/** The handlers for the problems of the cluster: list present and past problems, and mute them. */
import { hash, randomBytes } from 'node:crypto'
import { type EndedProblem, errorOf, type Written } from '@hivemind/api'
import { HivemindError, isOlder } from '@hivemind/base'
import { errorOf as controlErrorOf, type Draft, MUTE_KIND } from '@hivemind/control'
import { keyOf } from '../../../monitoring/finding.ts'
import type { Mute } from '../../../monitoring/mutes.ts'
import type { EndedEpisode } from '../../../monitoring/problem-history.ts'
import { timeText } from '../../../os/time.ts'
import { shownProblem } from '../../../status/status.ts'
import { requirePermission } from '../../auth/authorisation.ts'
import { resourceNamed } from '../../call/lookups.ts'
import { type Call, type HandlersOf, list, one } from '../../call/call.ts'
import { catchUp, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

type MuteCall = Call<'problem-mute'> | Call<'problem-unmute'>

const FIRST_RELEASE = '0.1.3'

export const handlers: HandlersOf<'problems'> = {
  async 'problem-list' (call) {
    const { problems, complete } = await call.node.monitor.problems(call.deadlineMs)
    return { ...list(call, 'ProblemList', problems.map(shownProblem)), complete }
  },

  async 'problem-mute' (call) {
    await catchUp(call)
    checkUpgraded(call)
    const { role, type, object, forMs, reason } = call.body
    const { problems } = await call.node.monitor.problems(call.deadlineMs)
    const problem = problems.find(listed => keyOf(listed) === keyOf(call.body))
    if (problem === undefined) throw notFound(`${object} has no problem ${type}`)
    const { nodes, nodeCount, adminOnly = false } = problem
    if (adminOnly) requirePermission(call.caller, 'admin', 'muting a problem of security or backups')
    const { severity } = problem.muted ?? problem
    const definition = { role, type, object, severity, nodes, nodeCount, adminOnly, forMs, reason } satisfies Mute
    const content = { name: muteNameOf(call), definition, tags: {}, parent: '', keys: [] }
    const before = resourceNamed(call.node.control(), MUTE_KIND, content.name)
    const id = before?.id ?? `R${randomBytes(8).toString('hex')}`
    const entry = before === undefined
      ? draft(call, 'resource-created', { ...content, id, kind: MUTE_KIND }, { reason })
      : draft(call, 'resource-changed', { ...content, id, from: before.version }, { reason })
    return one(call, 'ProblemMuted', await writeMute(call, entry), 'linearizable')
  },

  /** This hides nothing, so an operator may also end the mute of an admin. */
  async 'problem-unmute' (call) {
    await catchUp(call)
    const { type, object, reason } = call.body
    const stored = resourceNamed(call.node.control(), MUTE_KIND, muteNameOf(call))
    if (stored === undefined) throw notFound(`nobody has muted the problem ${type} of ${object}`)
    const entry = draft(call, 'resource-removed', { id: stored.id, from: stored.version }, { reason })
    return one(call, 'ProblemUnmuted', await writeMute(call, entry), 'linearizable')
  },

  async 'problem-history' (call) {
    const { node, query: { since }, deadlineMs } = call
    const { ended, complete } = await node.monitor.records.ended(since === undefined ? 0 : Date.parse(since), deadlineMs)
    return { ...list(call, 'EndedProblemList', ended.map(shownEnded)), complete }
  }
}

export const shownEnded = (
  { role, type, object, severity, cause, since, endedAt, nodes }: EndedEpisode
): EndedProblem =>
  ({ role, type, object, severity, cause, since: timeText(since), endedAt: timeText(endedAt), nodes: [...nodes] })

const muteNameOf = ({ body: { role, type, object } }: MuteCall): string =>
  `${type}-${hash('sha256', `${role} ${object}`, 'hex').slice(0, 12)}`

/** The kind is for admins, so that operators can write it only here, where the problem has been checked. */
async function writeMute (call: MuteCall, entry: Draft): Promise<Written> {
  const written = await proposeOne({ ...call, caller: { ...call.caller, permission: 'admin' } }, entry)
  await waitForApplied(call, written.index)
  return written
}

/** An older voter would store a mute, and go on reporting the problem. */
function checkUpgraded ({ node }: MuteCall): void {
  const behind = node.view().members.filter(({ raft, version }) => raft === 'voter' && isOlder(version, FIRST_RELEASE))
    .map(({ name }) => name).join(', ')
  if (behind === '') return
  const message = `muting needs release ${FIRST_RELEASE} on all voters, and an older one runs on ${behind}`
  throw new HivemindError(controlErrorOf('HIVE_UPGRADE_PENDING', message))
}

const notFound = (message: string): HivemindError =>
  new HivemindError(errorOf('HIVE_NOT_FOUND', message, { hint: 'List the problems: hivemind problems.' }))
