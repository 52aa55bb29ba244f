/** What is wrong with an application, and what to do about it. Pure. */
import { GUEST_KINDS, isStranded } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import type { Replica } from './cluster.ts'
import { volumeName, volumeResource } from './names.ts'
import { noteOf } from './progress.ts'
import { healingRestartsOf } from './services/healing.ts'
import { isAtWork } from './services/job.ts'
import type { Outcome } from './services/order.ts'
import type { Situation, Version } from './situation.ts'
import type { Decision } from './step.ts'
import { LIMITS_MS } from './timers.ts'

/** @param refusal - why the log refuses a write for it */
export function problemsOf ({ situation: at, outcomes }: Decision, refusal: string | undefined): readonly Problem[] {
  const object = `app/${at.name}`
  if (outcomes === null) {
    return [{
      type: 'app-unreadable', object, severity: 'critical',
      cause: `a resource of ${at.name} is missing or invalid, so its replicas are left as they are`,
      remedy: 'Apply it again: hivemind apply'
    }]
  }
  const refused: Problem[] = refusal === undefined ? [] : [{
    type: 'app-write-refused', object, severity: 'warning', cause: refusal,
    remedy: 'Remove or rename what is in the way. The write is tried again by itself.'
  }]
  return [
    ...refused,
    ...failed(at),
    ...stopped(at),
    ...stalled(outcomes, at),
    ...outcomes.flatMap(outcome => [...missing(outcome, at), ...relapsing(outcome, at)])
  ]
}

function failed ({ name, application, isRemoving }: Situation): readonly Problem[] {
  const { rollout, serving = 0 } = application?.app ?? {}
  if (rollout?.failure === undefined || isRemoving) return []
  const { service, reason, replica } = rollout.failure
  const state = serving === 0 ? 'has failed' : `has failed, and ${serving} serves`
  const output = replica === '' ? '' : ` (its output: hivemind app logs ${name} ${service})`
  return [{
    type: 'release-failed', object: `app/${name}`, severity: 'warning', since: rollout.since,
    cause: `release ${rollout.release} ${state}: ${service}: ${reason}`,
    remedy: `Correct it${output}, and run: hivemind apply`
  }]
}

/** The person who ordered it may believe that it serves. */
function stopped ({ name, application, isRemoving }: Situation): readonly Problem[] {
  const { rollout, serving, wanted, shadow } = application?.app ?? {}
  if (rollout?.outcome !== 'shadowed' || rollout.release !== wanted || shadow?.promote !== true || isRemoving) return []
  return [{
    type: 'release-stopped', object: `app/${name}`, severity: 'warning', since: rollout.since,
    cause: `release ${wanted} was stopped by its shadow, and ${serving} serves: ${rollout.shadow?.reason}`,
    remedy: `See why (hivemind app show ${name}), correct it, and run: hivemind apply`
  }]
}

function stalled (outcomes: readonly Outcome[], at: Situation): readonly Problem[] {
  const { name, phase, release, isRemoving, timers } = at
  const limitMs = isRemoving ? LIMITS_MS.ending : LIMITS_MS.stalled
  if ((phase !== 'starting' && !isRemoving) || !timers.hasLasted(`stalled ${name} ${release}`, limitMs)) return []
  const [left] = outcomes.flatMap(({ retiring }) => retiring)
  const late = outcomes.find(({ isDone }) => !isDone)
  const cause = isRemoving
    ? `it is not removed yet${left === undefined ? '' : `: ${left.row.name} on ${left.node?.name} has not stopped`}`
    : `release ${release} is stuck${late === undefined ? '' : `: ${late.service.name}: ${noteOf(late)}`}`
  const remedy = isRemoving ? removalRemedy(left, name) : startRemedy(outcomes, at)
  const waiting = isRemoving ? left : late?.replicas.find(({ node }) => node?.reachable === false)
  const dependsOn = absentNodeOf(waiting)
  return [{ type: 'rollout-stalls', object: `app/${name}`, severity: 'warning', cause, remedy, dependsOn }]
}

const absentNodeOf = (replica: Replica | undefined): readonly string[] =>
  replica?.node?.reachable === false ? [`node/${replica.node.name}`] : []

const removalRemedy = (left: Replica | undefined, app: string): string => left?.node?.reachable === false
  ? `Bring that node back. If it is lost for good: hivemind node remove ${left.node.name} --force --reason TEXT`
  : `See what is left: hivemind app show ${app}`

/** A first release has nothing to go back to, and a rollback lets a job run to its end. */
function startRemedy (outcomes: readonly Outcome[], at: Situation): string {
  const { serving = 0 } = at.application?.app ?? {}
  const job = outcomes.flatMap(({ replicas }) => replicas).find(one => one.isJob && isAtWork(one, at))
  const next = job !== undefined ? `If its job hangs, end it: hivemind vm stop ${job.row.name}`
    : serving === 0 ? 'Correct it, and run: hivemind apply' : `To go back: hivemind app rollback ${at.name}`
  return `See why (hivemind app show ${at.name}). ${next}`
}

/** A revision on trial fails instead. */
function missing (outcome: Outcome, at: Situation): readonly Problem[] {
  const { service: { name, target }, next, passed, gates } = outcome
  if (target === undefined || next === undefined || at.isChanged(target) || passed >= next.wanted) return []
  // A node reports a replica that crashes, but only this problem tells that the last one hangs.
  const hangs = passed === 0 && outcome.replicas.some(one => one.health === 'unhealthy' || healingRestartsOf(one) > 0)
  if (!at.timers.hasLasted(`missing ${at.name} ${name}`, LIMITS_MS.missing) && !hangs) return []
  const replica = next.members.find(one => gates.get(one)?.isPassed === false)
  const isMoving = replica?.phase !== 'unknown' && Boolean(replica?.row.definition['moveTo'])
  const isDown = passed === 0 && !isMoving && next.leaving.every(({ phase }) => phase !== 'running')
  const remedy = remedyFor(target, replica, at)
  const replaced = next.leaving.find(({ health }) => health === 'unhealthy')
  const origin = replaced === undefined ? '' : `${replaced.row.name} fails its health check; `
  return [{
    type: 'replicas-missing', object: `app/${at.name}/${name}`, severity: isDown ? 'critical' : 'warning', remedy,
    dependsOn: dependenciesOf(target, replica, at),
    cause: `${passed} of ${next.wanted} replicas work: ${origin}${replica?.row.name ?? name}: ${noteOf(outcome)}`
  }]
}

/** One restart may be an accident. */
function relapsing ({ service: { name, replicas } }: Outcome, { name: app }: Situation): readonly Problem[] {
  const [worst] = replicas.filter(replica => replica.isLive && healingRestartsOf(replica) > 1)
    .sort((one, other) => healingRestartsOf(other) - healingRestartsOf(one))
  return worst === undefined ? [] : [{
    type: 'replica-restarts', object: `app/${app}/${name}`, severity: 'warning',
    cause: `${worst.row.name} was restarted ${healingRestartsOf(worst)} times, because it kept failing its health check`,
    remedy: `Read its output (hivemind app logs ${app} ${name}), and correct the service or its health check.`
  }]
}

/** The objects whose problem would explain why a replica does not work. */
function dependenciesOf ({ spec }: Version, replica: Replica | undefined, { name }: Situation): readonly string[] {
  const guests = [replica?.row.name ?? [], spec.volumes.map(volume => volumeResource(name, volume))].flat()
  return [...absentNodeOf(replica), ...guests.map(guest => `vm/${guest}`)]
}

function remedyFor ({ name, spec }: Version, replica: Replica | undefined, { name: app, cluster }: Situation): string {
  const followed = spec.volumes.find(volume => {
    const row = cluster.find(GUEST_KINDS.guest, volumeResource(app, volume))
    return row?.definition['standbySeconds'] !== undefined && isStranded(row, node => cluster.isReachable(node))
  })
  if (followed !== undefined) {
    const volume = followed.external ? followed.name : volumeName(app, followed.name)
    const hasLeft = cluster.find(GUEST_KINDS.guest, volumeResource(app, followed))?.parent === ''
    const choice = hasLeft ? 'Use the standby of its volumes, and' : 'Bring the node of its volumes back, or'
    return `${choice} lose their last changes: hivemind volume promote ${volume}`
  }
  const lost = spec.volumes.flatMap(volume => {
    const row = cluster.find(GUEST_KINDS.guest, volumeResource(app, volume))
    const hasNoBackup = row !== undefined && row.definition['backup'] === undefined
    return row === undefined || isStranded(row, node => cluster.isReachable(node)) ? [{ ...volume, hasNoBackup }] : []
  })
  // Without `--volume`, the volumes of other services would go back to the backup too.
  const options = lost.map(({ name, hasNoBackup }) => ` --volume ${name}${hasNoBackup ? ` --empty ${name}` : ''}`)
  const how = lost.some(({ hasNoBackup }) => hasNoBackup) ? 'lose the data that has no backup' : 'restore the data'
  const restore = `${how}: hivemind app restore ${app}${options.join('')}`
  if (replica?.phase === 'unknown' && replica.isPinned && replica.node !== undefined)
    return `Its volumes are on ${replica.node.name}. Bring that node back${lost.length > 0 ? `, or ${restore}` : '.'}`
  if (lost[0] !== undefined) return `No node that answers has its volume ${lost[0].name}. To go on, ${restore}`
  return replica?.phase === 'placing'
    ? `Add a node that can run it, or make room on one. See what it waits for: hivemind app show ${app}`
    : `Read its output (hivemind app logs ${app} ${name}), then try: hivemind app restart ${app} ${name}`
}
