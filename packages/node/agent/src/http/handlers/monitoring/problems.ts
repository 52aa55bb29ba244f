/** The handlers for the problems of the cluster: list present and past problems, and mute them. */
import { hash } from 'node:crypto'
import type { EndedProblem, Written } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { type Draft, MUTE_KIND, resourceNamed } from '@hivemind/control'
import { keyOf } from '../../../monitoring/finding.ts'
import type { Mute } from '../../../monitoring/mutes.ts'
import type { EndedEpisode } from '../../../monitoring/problem-history.ts'
import { timeText } from '../../../os/time.ts'
import { shownProblem } from '../../../status/status.ts'
import { askerOf, requirePermission } from '../../auth/authorisation.ts'
import { scopedViewOf } from '../../auth/scoped-view.ts'
import { stepMarker } from '../../auth/step-rights.ts'
import { type Call, type HandlersOf, list, one } from '../../call/call.ts'
import { draft, newResourceId, proposeOne, waitForApplied } from '../../call/write-commands.ts'

type MuteCall = Call<'problem-mute'> | Call<'problem-unmute'>

export const handlers: HandlersOf<'problems'> = {
  async 'problem-list'(call) {
    const {
      node,
      caller: { scope },
      deadlineMs
    } = call
    const { problems, complete } = await node.monitor.problems(deadlineMs)
    const visible = scopedViewOf(scope, node.control())?.problems(problems) ?? problems
    const items = visible.map(shownProblem).map(stepMarker(askerOf(call), node.control()))
    return { ...list(call, 'ProblemList', items), complete, ...(scope && { apps: [...scope.apps] }) }
  },

  async 'problem-mute'(call) {
    const { role, type, object, forMs, reason } = call.body
    const { problems } = await call.node.monitor.problems(call.deadlineMs)
    const problem = problems.find(listed => keyOf(listed) === keyOf(call.body))
    if (problem === undefined) throw notFound(`${object} has no problem ${type}`)
    const { nodes, nodeCount, adminOnly = false } = problem
    if (adminOnly) requirePermission(call.caller, 'admin', 'muting a security or backup problem')
    const { severity } = problem.muted ?? problem
    const definition = { role, type, object, severity, nodes, nodeCount, adminOnly, forMs, reason } satisfies Mute
    const content = { name: muteNameOf(call), definition, tags: {}, parent: '', keys: [] }
    const before = resourceNamed(call.node.control(), MUTE_KIND, content.name)
    const id = before?.id ?? newResourceId()
    const entry =
      before === undefined
        ? draft(call, 'resource-created', { ...content, id, kind: MUTE_KIND }, { reason })
        : draft(call, 'resource-changed', { ...content, id, from: before.version }, { reason })
    return one(call, 'ProblemMuted', await writeMute(call, entry), 'linearizable')
  },

  /** Unmuting cannot hide a problem, so an operator may also end a mute that an admin has set. */
  async 'problem-unmute'(call) {
    const { type, object, reason } = call.body
    const stored = resourceNamed(call.node.control(), MUTE_KIND, muteNameOf(call))
    if (stored === undefined) throw notFound(`the problem ${type} of ${object} is not muted`)
    const entry = draft(call, 'resource-removed', { id: stored.id, from: stored.version }, { reason })
    return one(call, 'ProblemUnmuted', await writeMute(call, entry), 'linearizable')
  },

  async 'problem-history'(call) {
    const {
      node,
      query: { since },
      deadlineMs
    } = call
    const sinceMs = since === undefined ? 0 : Date.parse(since)
    const { ended, complete } = await node.monitor.records.ended(sinceMs, deadlineMs)
    const visible = scopedViewOf(call.caller.scope, node.control())?.ended(ended) ?? ended
    return { ...list(call, 'EndedProblemList', visible.map(shownEnded)), complete }
  }
}

export const shownEnded = ({
  role,
  type,
  object,
  severity,
  cause,
  since,
  endedAt,
  nodes
}: EndedEpisode): EndedProblem => ({
  role,
  type,
  object,
  severity,
  cause,
  since: timeText(since),
  endedAt: timeText(endedAt),
  nodes: [...nodes]
})

/** A mute is stored as a resource. Its name follows from the problem, so each problem has at most one mute. */
const muteNameOf = ({ body: { role, type, object } }: MuteCall): string =>
  `${type}-${hash('sha256', `${role} ${object}`, 'hex').slice(0, 12)}`

/**
 * Write a mute with the rights of an admin. The kind is reserved for admins, so that operators can write mutes only
 * through these handlers, which check the problem first.
 */
async function writeMute(call: MuteCall, entry: Draft): Promise<Written> {
  const written = await proposeOne({ ...call, caller: { ...call.caller, permission: 'admin' } }, entry)
  await waitForApplied(call, written.index)
  return written
}

const notFound = (message: string): HivemindError =>
  new HivemindError(errorOf('HIVE_NOT_FOUND', message, { hint: 'List the problems: hivemind problems.' }))
