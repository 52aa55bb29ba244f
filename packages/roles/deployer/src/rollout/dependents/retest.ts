/**
 * Repeats the tests of one replica after its peers have changed, and restarts it once if they fail. That cures a
 * program that looks a name up only when it starts, as nginx does. Pure.
 *
 * The replica is marked when a peer begins to change. Once the peers work, it is tagged with a round of tests. When it
 * has passed, it loses all these tags, so a new holder finds everything that it needs in the log.
 */
import { RETEST_TAG, restartedReplica, type TestResult } from '@hivemind/contracts'
import type { ServiceVersion } from '../../state/applications.ts'
import { ingressesOf } from '../../state/names.ts'
import type { Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { change, type Operation, type Planned } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { describeExit, instanceName, routeOf } from '../services/gates.ts'
import { digestOf, type Peers } from './peers.ts'

const MARKS = {
  /** The addresses that the peers had before their change, or `several` once they have had others too. */
  addresses: 'hivemind-peer-addresses',
  round: RETEST_TAG,
  /** The replicas that the peers had when this one was restarted for them. */
  restartedFor: 'hivemind-restarted-for',
  /** The round that has failed without a release being to blame, or `before` if the replica failed already. */
  failed: 'hivemind-retest-failed'
} as const

export interface Retest extends Planned {
  /**
   * - `idle`: there is nothing to wait for.
   * - `provisional`: it has passed, but a former replica of a peer still runs.
   * - `broken`: it has failed because of the release on trial.
   */
  readonly state: 'idle' | 'testing' | 'provisional' | 'failed' | 'broken'
  /** Why it fails; empty if it does not. */
  readonly problem: string
}

const result = (state: Retest['state'], problem = '', ...operations: Operation[]): Retest => ({
  state,
  problem,
  operations
})

export const hasRetestMark = ({ row }: Replica): boolean => MARKS.addresses in row.tags

export const tag = ({ row }: Replica, tags: Readonly<Record<string, string>>, reason: string): Operation =>
  change(row, { tags: { ...row.tags, ...tags } }, reason)

export function planRetest(replica: Replica, version: ServiceVersion, peers: Peers, rollout: RolloutState): Retest {
  const { row, phase } = replica
  const { conditions } = peers
  const isChanging = conditions.has('incomplete') || conditions.has('leaving') || conditions.has('changed')
  if (!hasRetestMark(replica))
    return isChanging ? mark(replica, testsOf(replica, version, rollout), peers) : result('idle')
  if (conditions.has('unready') || !['starting', 'running', 'ended'].includes(phase)) return result('idle')
  if (conditions.has('settling')) return result('testing')

  const round = digestOf([peers.replicas, conditions.has('leaving'), row.definition['run']])
  // Until a restarted program runs, its predecessor could answer the test.
  if (phase === 'running' && row.tags[MARKS.round] !== round) return beginRound(replica, round, peers)
  const hasTaken = (ms: number): boolean => rollout.clock.hasLasted(`retest ${row.id} ${round}`, ms)
  const verdicts = testsOf(replica, version, rollout).map(test => verdictOf(test, round))
  const problem = programProblem(replica) || verdicts.find(Boolean)
  if (problem) return afterFailure(replica, { round, problem, hasTaken }, peers, rollout)
  if (verdicts.includes(undefined) && !hasTaken(LIMITS_MS.retest.answer)) return result('testing')
  if (conditions.has('leaving')) return result('provisional')
  return isChanging ? result('idle') : result('idle', '', unmark(replica))
}

/** A declared test, with its latest result from each node that runs it. */
interface Test {
  readonly name: string
  readonly results: readonly TestResult[]
}

export function testsOf(replica: Replica, version: ServiceVersion, rollout: RolloutState): readonly Test[] {
  const { health, lastCheck } = replica
  const instance = instanceName(replica)
  const ofRoutes = ingressesOf(rollout.name, version)
    .filter(({ test }) => test !== '')
    .flatMap(ingress => {
      const route = routeOf(ingress, rollout)
      const status = route && rollout.snapshot.routeStatus(route, replica)
      // The balancers test no replica on a spare or leaving machine.
      if (status === undefined || status.instance(instance).state === 'draining') return []
      return { name: 'the test of its route', results: status.lastTests(instance) }
    })
  const check = { name: 'its health check', results: lastCheck === undefined ? [] : [lastCheck] }
  return health === undefined ? ofRoutes : [check, ...ofRoutes]
}

/**
 * One balancer that gets the right answer proves that the replica reaches its peers.
 *
 * @returns why the test fails; empty if it passes; undefined while nobody has answered
 */
export function verdictOf({ name, results }: Test, round: string): string | undefined {
  const problems = results.filter(one => one.round === round).map(({ problem }) => problem)
  if (problems.length === 0) return undefined
  return problems.includes('') ? '' : `it fails ${name}: ${problems[0]}`
}

export const isStarting = ({ phase, health }: Replica): boolean => phase === 'starting' || health === 'starting'

function programProblem(replica: Replica): string {
  if (replica.phase === 'ended') return replica.exit?.outcome === 'finished' ? '' : describeExit(replica.exit)
  if (isStarting(replica)) return 'it has not started again'
  return replica.health === 'unhealthy' ? 'it fails its health check' : ''
}

function mark(replica: Replica, tests: readonly Test[], { addresses }: Peers): Retest {
  if (tests.length === 0) return result('idle')
  const failsAlready =
    programProblem(replica) !== '' || tests.some(({ results }) => results.some(({ problem }) => problem !== ''))
  const tags = { [MARKS.addresses]: addresses, ...(failsAlready && { [MARKS.failed]: 'before' }) }
  return result('testing', '', tag(replica, tags, 'a service that it depends on changes'))
}

function beginRound(replica: Replica, round: string, { addresses, conditions }: Peers): Retest {
  // The replica may learn the new addresses, and then the old ones that a rollback brings are new to it.
  const hasMoved = replica.row.tags[MARKS.addresses] !== addresses && !conditions.has('stopped')
  const tags = { [MARKS.round]: round, ...(hasMoved && { [MARKS.addresses]: 'several' }) }
  return result('testing', '', tag(replica, tags, 'its tests are repeated'))
}

function unmark({ row }: Replica): Operation {
  const marks: readonly string[] = Object.values(MARKS)
  const tags = Object.fromEntries(Object.entries(row.tags).filter(([name]) => !marks.includes(name)))
  return change(row, { tags }, 'it works with the services that it depends on', row.changedIndex)
}

interface FailingRound {
  readonly round: string
  readonly problem: string
  readonly hasTaken: (ms: number) => boolean
}

function afterFailure(
  replica: Replica,
  { round, problem, hasTaken }: FailingRound,
  peers: Peers,
  rollout: RolloutState
): Retest {
  const { row, phase } = replica
  const limits = LIMITS_MS.retest
  if (row.tags[MARKS.failed] === round) return result('failed', problem)
  const isStopped = peers.conditions.has('stopped')
  const hasMoved = row.tags[MARKS.addresses] !== peers.addresses
  const failedBefore = MARKS.failed in row.tags
  const isBlamed = peers.conditions.has('changed') && !failedBefore && mayFail(rollout)
  // A program may not even start while the name of a stopped peer is unknown. One that has never been healthy may be
  // a database in a long recovery.
  const mayHelp = isBlamed || (!isStopped && (hasMoved || replica.health !== 'unhealthy' || replica.wasHealthy))
  if (mayHelp && phase === 'running' && !isStarting(replica) && row.tags[MARKS.restartedFor] !== peers.replicas) {
    if (!hasTaken(hasMoved ? limits.newAddress : limits.reconnect)) return result('testing', problem)
    const tags = { ...row.tags, [MARKS.restartedFor]: peers.replicas }
    const reason = `it is restarted, since a service that it depends on has changed, and ${problem}`
    return result('testing', problem, change(row, { definition: restartedReplica(row.definition), tags }, reason))
  }
  // A starting health check has its own time limit, unless crashes make it begin again.
  if (isBlamed && replica.health === 'starting' && replica.restarts === 0) return result('testing', problem)
  const patienceMs = isStarting(replica) ? LIMITS_MS.gate : limits.blame
  if (isBlamed) return result(hasTaken(patienceMs) ? 'broken' : 'testing', problem)
  if (!isStopped && !hasTaken(limits.reconnect)) return result('testing', problem)
  return result('testing', problem, tag(replica, { [MARKS.failed]: round }, problem))
}

/** A rollback or a restore is somebody's way out of trouble, so it is never undone for a dependent. */
const mayFail = ({ application, release }: RolloutState): boolean =>
  ['apply', 'env', 'restart'].includes(application?.releases.get(release)?.origin ?? '')
