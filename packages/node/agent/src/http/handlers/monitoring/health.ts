/**
 * The handlers for the health probes: whether this agent's process responds, whether its data is sound, and whether it
 * has contact with a quorum.
 *
 * The probes ignore the problems of the cluster, which `verdictOf` judges. A load balancer or a supervisor must not
 * drop a working agent because a certificate expires or another node is down.
 */

import type { Health, HealthLevel } from '@hivemind/api'
import { isLogStalled, stalledText } from '@hivemind/api/health'
import { quorumOf } from '../../../monitoring/evidence/quorum.ts'
import { metaOf } from '../../../status/status.ts'
import type { AnyCall, HandlersOf, Service } from '../../call/call.ts'

type Check = Health['checks'][number]

/** Each level includes those before it. */
const LEVELS: readonly HealthLevel[] = ['agent', 'data', 'control']
/** With a longer delay the agent misses heartbeats. */
const EVENT_LOOP_DELAY_MS_MAX = 1_000
/** With more unapplied entries the state counts as outdated. */
const APPLY_LAG_MAX = 10_000

export const handlers: HandlersOf<'health'> = {
  livez(call) {
    return health(call, 'agent', call.query.verbose)
  },

  readyz(call) {
    return health(call, 'data', call.query.verbose)
  },

  healthz(call) {
    return health(call, call.query.level ?? 'control', call.query.verbose)
  }
}

function health(call: AnyCall, level: HealthLevel, verbose: string | undefined): Health {
  const included = LEVELS.slice(0, LEVELS.indexOf(level) + 1)
  const checks = checksOf(call).filter(check => included.includes(check.level))
  const ok = checks.every(check => check.ok)
  if (!ok) call.reply.code(503)
  call.reply.header('cache-control', 'no-store')
  const all = verbose !== undefined && verbose !== '0' && verbose !== 'false'
  return { status: ok ? 'ok' : 'failing', level, checks: all ? checks : checks.filter(check => !check.ok) }
}

function checksOf({ node, stopping, tickMs }: Service): readonly Check[] {
  const view = node.view()
  const { phase, repair, leader, degraded } = view
  const { eventLoopDelayMs, diskFull } = node.agentStatus()
  const { ageMs, behind = false } = metaOf({ node, tickMs })
  const lag = Math.max(view.commitIndex, view.leaderCommitIndex) - view.appliedIndex
  const waiting = behind
    ? `the state is ${ageMs} ms behind the leader`
    : `${lag} committed entries are waiting to be applied`
  const delay = `p99 delay ${eventLoopDelayMs.toFixed(1)} ms, at most ${EVENT_LOOP_DELAY_MS_MAX} ms is healthy`
  const damage = repair === null ? '' : `the log lost entries through index ${repair.index} and is being repaired`
  const leaderAge = `the last sign of a working leader was ${ageMs} ms ago`
  const quorum = quorumOf(view)
  const stall = isLogStalled({ quorum }) ? stalledText(quorum.stalled ?? []) : ''
  return [
    check('agent', 'event-loop', eventLoopDelayMs <= EVENT_LOOP_DELAY_MS_MAX, delay),
    check(
      'data',
      'running',
      !stopping.aborted,
      stopping.aborted ? 'the agent is shutting down' : 'the agent is not shutting down'
    ),
    check('data', 'membership', phase === 'member', `the agent is ${phase === 'member' ? 'a member' : phase}`),
    check('data', 'log', repair === null, damage || 'the log is complete'),
    check('data', 'disk', diskFull === null, diskFull ?? 'the disk has room for the log'),
    check('data', 'apply', lag <= APPLY_LAG_MAX && !behind, waiting),
    check('control', 'leader', leader !== null, leader === null ? 'no leader is known' : `${leader.name} leads`),
    check('control', 'quorum', !degraded && stall === '', degraded ? view.degradedReason : stall || leaderAge)
  ]
}

const check = (level: HealthLevel, name: string, ok: boolean, reason: string): Check => ({ name, level, ok, reason })
