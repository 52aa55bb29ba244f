/**
 * The monitor of a node checks every five seconds what is wrong here, and publishes the problems as a host fact. A
 * voter stores these facts of all nodes, and so knows the problems of the cluster; other nodes ask a voter.
 *
 * The fact is also saved, so that a restart of the agent does not look like a repair. The file is not flushed: without
 * it, the problems are found again a little later.
 */
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeId } from '@hivemind/base'
import { isDrainPause } from '@hivemind/catalogue'
import { isUnreachable } from '@hivemind/control'
import { factsOf, isReplica, type StoredContents } from '@hivemind/feed'
import {
  brokenLinks,
  clusterStatus,
  cutOffFrom,
  isDegraded,
  linkFact,
  votersShortOfSpace,
  workingLeader
} from '@hivemind/kernel'
import type { ClusterProblem, ClusterProblems, RoleMetrics } from '@hivemind/role/protocol'
import { replaceFileSync } from '@hivemind/system'
import type { Wal } from '@hivemind/wal'
import { draftOf } from '../calls/drafts.ts'
import { otherVoters, readFromVoters } from '../calls/voters.ts'
import type { RefusedCopy } from '../copies/copy-guard.ts'
import type { Rollback } from '../copies/disk-stamp.ts'
import { SERVICES_TOPIC } from '../facts/topics.ts'
import { WITH_STEPS } from '../previous.ts'
import { WRITE_MS } from '../secrets/writes.ts'
import { diskShortage } from '../storage/disk-full.ts'
import type { FlushTimes } from '../storage/flush-times.ts'
import type { LogRetention } from '../storage/log-retention.ts'
import { withoutDebugSwitches } from '../stored.ts'
import type { CandidateCache } from './causes/candidate-cache.ts'
import { DrainErrors } from './causes/drain-errors.ts'
import { clusterFindings, linkFindings, releaseFindings, spaceFindings } from './cluster-findings.ts'
import { copyFindings, rollbackFindings } from './copy-findings.ts'
import { decodeEvidence, type MissingEvidence } from './evidence/evidence-fact.ts'
import { evidenceFindings } from './evidence/evidence-findings.ts'
import { lagFindings, quorumFindings } from './evidence/lag-findings.ts'
import { OwnEvidence, type RoleStatus } from './evidence/own-evidence.ts'
import { taskFindings } from './evidence/task-findings.ts'
import { Debounce, type Finding, type NodeProblem } from './finding.ts'
import { HostWatch, type HostWatchOptions } from './host/host-watch.ts'
import { LagWatch, type LagWatchOptions } from './host/lag-watch.ts'
import { type Checks, findingsOf, Readings } from './host/readings.ts'
import { retentionFindings } from './host/retention-findings.ts'
import { SpaceWatch } from './host/space-watch.ts'
import { isOfDisabledRole, mayReport, mergeProblems, type Report, withOneUpgrade, withTraits } from './merge.ts'
import { drainsIn, endedMutes, MuteIndex, withCausesAndMutes } from './mutes.ts'
import {
  cutOffFindings,
  type HttpsState,
  nodeFindings,
  openFileFindings,
  processFindings,
  relayFindings,
  slowDiskFindings
} from './node-findings.ts'
import { encodeProblems } from './problem-fact.ts'
import { finding } from './problem-types/index.ts'
import { DroppedEntries, oldLogFindings, splitFindings } from './recovery-findings.ts'
import { RecoveryKeyCheck } from './recovery-key-findings.ts'
import type { serviceFindings } from './services/service-findings.ts'
import { VoterRecords } from './voter-records.ts'

/** Reports on the roles that this node holds. */
export interface RoleReporter {
  findings(): Promise<readonly Finding[]>
  metrics(): Promise<ReadonlyMap<string, RoleMetrics | null>>
}

interface MonitorOptions extends HostWatchOptions, Pick<LagWatchOptions, 'whenWritten'> {
  readonly wal: Wal
  readonly flushes: Pick<FlushTimes, 'typicalMs' | 'probeIfIdle'>
  readonly retention: Pick<LogRetention, 'check'>
  readonly snapshotFails: () => boolean
  /** Null while this node has no roles. */
  readonly roleReports: () => RoleReporter | null
  readonly roleStatus: (role: string) => RoleStatus | null
  readonly https: () => HttpsState | null
  /** The debug switches that are on. They cannot flap, so they are not debounced. */
  readonly notices: () => readonly NodeProblem[]
  readonly refusedCopies: () => readonly RefusedCopy[]
  readonly rollback: () => Rollback | null
  readonly lastWords: () => ReadonlyMap<NodeId, string>
}

const CHECK_MS = 5_000
/** The result of a check that takes longer counts in a later round. */
const RESULT_MS = 3_000
/** The next voter is asked when the one before has not answered by then. */
const HEDGE_MS = 250
/** Time for the roles to start, and to find their problems again. */
const RESTORED_MS = 30_000
const VOTER_MS = 3_000
const LIMITS_FILE = '/proc/self/limits'
const PROBLEMS_FACT = 'problems'
/** Where the HTTPS port listens; absent while it is closed. */
const HTTPS_FACT = 'https'
const MUTES_REMOVED_MAX = 50

export class Monitor {
  readonly records: Pick<VoterRecords, keyof VoterRecords>
  readonly #options: MonitorOptions
  readonly #ofNode = new Debounce()
  readonly #ofCluster = new Debounce(0)
  readonly #evidence: OwnEvidence
  readonly #dropped: DroppedEntries
  readonly #host: HostWatch
  readonly #space: SpaceWatch
  readonly #lag: LagWatch
  readonly #readings: Readings
  readonly #recoveryKey = new RecoveryKeyCheck()
  readonly #muteIndex = new MuteIndex()
  readonly #drainErrors = new DrainErrors()
  readonly #limits = existsSync(LIMITS_FILE) ? readFileSync(LIMITS_FILE, 'utf8') : ''
  #causes: CandidateCache | null = null
  /** It needs the SDK of roles, so it is loaded only when a node has published services. */
  #serviceFindings: typeof serviceFindings = () => []
  #own: readonly NodeProblem[] = []
  #published = { problems: '[]', https: '' }
  /** Checks in a row at which this node has stored the facts of all nodes. */
  #informedChecks = 0
  #timer: NodeJS.Timeout | null = null
  #unsubscribe: (() => void) | null = null

  constructor(options: MonitorOptions) {
    this.#options = options
    this.records = new VoterRecords(options, () => this.#isInformed && !isDegraded(options.kernel))
    this.#dropped = new DroppedEntries(options, options.wal)
    this.#evidence = new OwnEvidence({
      ...options,
      listed: () => [...this.#own, ...this.#checkCluster()],
      findings: async () => [...((await options.roleReports()?.findings()) ?? []), ...this.#clusterFindings()]
    })
    this.#host = new HostWatch(options)
    this.#space = new SpaceWatch(options)
    this.#lag = new LagWatch(options)
    this.#readings = new Readings(this.#checks(), options.log)
  }

  start(): void {
    this.#timer = setInterval(() => void this.#check(), CHECK_MS).unref()
    this.#unsubscribe = this.#options.runtime.appliedIndex.subscribe(() => {
      this.#space.checkIfGrown()
      this.#dropEnded()
    })
    void this.#space.check()
    void this.#evidence.confirmStart()
    const saved = loadProblems(this.#options.dataDirectory)
    if (saved !== null) void this.#restore(saved)
  }

  /**
   * Publish the problems that the previous agent process saved. This cannot wait for the first check, because the first
   * facts of a new process replace all earlier ones.
   */
  async #restore(fact: Uint8Array): Promise<void> {
    const { kernel, runtime } = this.#options
    runtime.feed({ type: 'publish', facts: [{ key: PROBLEMS_FACT, value: fact }] })
    this.#published = { ...this.#published, problems: '' }
    const { decodeProblems } = await import('./problem-decoding.ts')
    this.#own = withoutDebugSwitches(decodeProblems(fact, kernel.name, runtime.wallClock.now()))
    this.#ofNode.restore(this.#own, performance.now() + RESTORED_MS)
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = null
    this.#unsubscribe?.()
    this.#evidence.stop()
  }

  /** Whether this node stores the facts of all nodes: voters and learners do. */
  get knowsAll(): boolean {
    return isReplica(this.#options.kernel.feed)
  }

  /** The problems of the cluster. Never rejects. */
  async problems(deadlineMs = Infinity): Promise<ClusterProblems> {
    const fromVoter = this.knowsAll ? null : await this.#askVoters(Math.min(VOTER_MS, deadlineMs / 2))
    const problems =
      fromVoter?.map(one => withTraits(this.#options.kernel.control, one)) ?? (await this.knownProblems())
    return { problems, complete: this.knowsAll || fromVoter !== null }
  }

  /** All problems on a voter; on another node its own. */
  async knownProblems(): Promise<readonly ClusterProblem[]> {
    const { kernel, runtime } = this.#options
    const reports: Report[] = [
      { node: null, problems: this.#checkCluster() },
      { node: kernel.name, problems: this.#withNotices() }
    ]
    for (const { id, name } of this.knowsAll ? [...kernel.control.members.values()] : []) {
      const fact = id === kernel.self || isUnreachable(kernel.control, id) ? undefined : this.#fact(id, PROBLEMS_FACT)
      if (fact === undefined) continue
      const problems = (await import('./problem-decoding.ts')).decodeProblems(fact, name, runtime.wallClock.now())
      reports.push({ node: name, problems: problems.filter(problem => mayReport(kernel.control, id, problem)) })
    }
    const enabled = mergeProblems(reports).filter(problem => !isOfDisabledRole(kernel.control, problem))
    return await this.#explain(withOneUpgrade(enabled).map(problem => withTraits(kernel.control, problem)))
  }

  /** Add causes and mutes. A healthy agent neither loads the ranking nor keeps its graph. */
  async #explain(all: readonly ClusterProblem[]): Promise<readonly ClusterProblem[]> {
    const { kernel, runtime } = this.#options
    const problems = all.filter(one => !isDrainPause(one))
    const pauses = all.filter(isDrainPause)
    this.#causes =
      problems.length === 0 || all.length < 2
        ? null
        : (this.#causes ?? new (await import('./causes/candidate-cache.ts')).CandidateCache())
    const { candidates = new Map(), graph } = this.#causes?.find(kernel, problems) ?? {}
    const listed =
      problems.length === 0
        ? problems
        : withCausesAndMutes(
            problems,
            candidates,
            this.#muteIndex.mutes(kernel.control),
            drainsIn(kernel.control),
            runtime.wallClock.now()
          )
    return this.#drainErrors.explain(listed, pauses, graph)
  }

  /** The metrics of the roles that this node holds. */
  async roleMetrics(): Promise<ReadonlyMap<string, RoleMetrics | null>> {
    return (await this.#options.roleReports()?.metrics()) ?? new Map()
  }

  /** The metrics of another node as text. @throws {HivemindError} HIVE_NET_* */
  async expositionOf(id: NodeId, signal: AbortSignal): Promise<string> {
    return await this.#options.calls.ask(id, 'metrics', null, signal)
  }

  /** Where the HTTPS port of a node listens, as `host:port`; null when it is closed or that is unknown. */
  httpsOf(id: NodeId): string | null {
    const fact = this.#fact(id, HTTPS_FACT)
    return fact === undefined ? null : Buffer.from(fact).toString()
  }

  /** The facts that this node has on a topic of roles, by the member that published them. */
  topic(name: string): ReadonlyMap<string, StoredContents> {
    return this.#options.kernel.topics.get(name)?.stored ?? new Map()
  }

  /** For the facts of hosts and for each topic, a text that changes with the facts that this node stores. */
  factVersions(): ReadonlyMap<string, string> {
    const { feed, topics } = this.#options.kernel
    return new Map([['hosts', feed] as const, ...topics].map(([name, { sums }]) => [name, sums.join()]))
  }

  /**
   * The leader removes mutes that have ended, so that they hide no later problem. A refused removal is retried at the
   * next check.
   */
  async #removeEndedMutes(): Promise<void> {
    const { kernel, runtime } = this.#options
    if (!this.#isInformed || clusterStatus(kernel).leader?.id !== kernel.self) return
    const stored = this.#muteIndex.mutes(kernel.control)
    if (stored.length === 0) return
    const down = [...kernel.control.members.values()]
      .filter(({ id }) => isUnreachable(kernel.control, id))
      .map(({ name }) => name)
    const drafts = endedMutes(stored, await this.knownProblems(), down, runtime.wallClock.now())
      .slice(0, MUTES_REMOVED_MAX)
      .map(({ resource: { id, version }, reason }) =>
        draftOf('resource-removed', { id, from: version }, { actor: 'leader', reason })
      )
    if (drafts.length > 0) await runtime.request({ type: 'propose', drafts }, WRITE_MS)
  }

  /**
   * Whether this node has had the facts of all nodes for long enough to conclude that an unlisted problem has ended.
   */
  get #isInformed(): boolean {
    return this.#informedChecks * CHECK_MS >= RESTORED_MS
  }

  #withNotices(): readonly NodeProblem[] {
    return [...this.#own, ...this.#options.notices()]
  }

  #fact(id: NodeId, key: string): Uint8Array | undefined {
    return factsOf(this.#options.kernel.feed, id)?.facts.get(key)
  }

  #evidenceOf(id: NodeId): MissingEvidence | null {
    const { self, feed } = this.#options.kernel
    if (id === self) return this.#evidence.missing
    const stored = feed.stored.get(id)
    return stored === undefined ? null : decodeEvidence(stored.contents.facts)
  }

  #checkCluster(): readonly NodeProblem[] {
    return this.#ofCluster.update(this.#clusterFindings(), performance.now(), this.#options.runtime.wallClock.now())
  }

  #clusterFindings(): readonly Finding[] {
    const { kernel, lastWords, tickMs } = this.#options
    const links = brokenLinks(kernel)
    const cutOff = cutOffFrom(links, workingLeader(kernel))
    const ofLog = this.knowsAll
      ? [...clusterFindings(kernel.control, cutOff, lastWords(), links), ...this.#recoveryKey.findings(kernel.control)]
      : []
    const ofTasks = this.knowsAll ? taskFindings(kernel.control, kernel.now) : []
    const ofServices = this.knowsAll ? this.#serviceFindings(kernel.control, this.topic(SERVICES_TOPIC)) : []
    // Without a quorum, the log does not tell which nodes are down, and so which of them owe evidence.
    const unconfirmed =
      this.knowsAll && !isDegraded(kernel) ? evidenceFindings(kernel.control, id => this.#evidenceOf(id)) : []
    return [
      ...quorumFindings(kernel, tickMs),
      ...oldLogFindings(kernel),
      ...linkFindings(kernel.control, links),
      ...releaseFindings(kernel.control),
      ...spaceFindings(votersShortOfSpace(kernel)),
      ...(this.knowsAll ? lagFindings(kernel) : []),
      ...ofLog,
      ...ofTasks,
      ...ofServices,
      ...unconfirmed
    ]
  }

  #checks(): Checks {
    const { kernel, wal, flushes, roleReports, history, https, refusedCopies, rollback, dataDirectory } = this.#options
    return {
      // The host watch reports a directory that cannot be read.
      'the disk': async () =>
        nodeFindings(kernel.name, wal.full()?.message ?? (await diskShortage(dataDirectory).catch(() => null)), null),
      'the flushes': () => {
        void flushes.probeIfIdle()
        return slowDiskFindings(kernel, flushes.typicalMs)
      },
      'the HTTPS port': () => nodeFindings(kernel.name, null, https()),
      'the processes': () => processFindings(kernel),
      'the log': () => [...relayFindings(kernel), ...cutOffFindings(kernel), ...splitFindings(kernel)],
      compaction: async () => retentionFindings(kernel.name, await this.#options.retention.check(this.#space.isShort)),
      'the snapshots': () =>
        this.#options.snapshotFails() ? [finding('snapshot-fails', `node/${kernel.name}`, { node: kernel.name })] : [],
      'copies of disks': () => [
        ...rollbackFindings(kernel.name, rollback()),
        ...copyFindings(kernel.control, refusedCopies(), performance.now())
      ],
      'open files': () =>
        this.knowsAll ? openFileFindings(kernel.name, kernel.control.members.size, this.#limits) : [],
      'archived logs': async () => await this.#dropped.findings(),
      'the roles': async () => (await roleReports()?.findings()) ?? [],
      // These findings are not this node's, so only a failure to get them is published.
      'the cluster': async () => {
        if (this.knowsAll && this.topic(SERVICES_TOPIC).size > 0)
          this.#serviceFindings = (await import('./services/service-findings.ts')).serviceFindings
        this.#checkCluster()
        if (this.knowsAll) await this.#recoveryKey.refresh(kernel.control, history())
        return []
      }
    }
  }

  async #check(): Promise<void> {
    const { kernel, runtime, log } = this.#options
    try {
      if (kernel.phase === 'member') runtime.feed({ type: 'publish', facts: [linkFact(kernel)] })
      if (kernel.phase === 'member') this.#lag.check(performance.now())
      void this.#space.check()
      await this.#readings.refresh(RESULT_MS)
      const findings = findingsOf(kernel.name, [...this.#readings.latest(), ...this.#host.readings()])
      this.#ofNode.end(one => isOfDisabledRole(kernel.control, one))
      this.#own = this.#ofNode.update(findings, performance.now(), runtime.wallClock.now())
      this.#informedChecks = this.knowsAll ? this.#informedChecks + 1 : 0
      this.#publish()
      this.#evidence.noteFailures(this.#own)
      if (this.knowsAll && this.#timer !== null) void this.records.record(await this.knownProblems(), this.#isInformed)
      await this.#removeEndedMutes()
    } catch (error) {
      log.warn({ error: String(error) }, 'cannot check this node for problems; trying again later')
    }
  }

  /** An entry can end a problem. Whoever has just followed its remedy must not be told to do that again. */
  #dropEnded(): void {
    if (!this.#ofNode.end()) return
    this.#own = this.#ofNode.problems()
    // The runtime is still applying the entry, so it gets the fact afterwards.
    setImmediate(() => this.#publish())
  }

  #publish(): void {
    const { kernel, runtime, https, dataDirectory, log } = this.#options
    const own = this.#withNotices()
    const port = https()
    const now = { problems: JSON.stringify(own), https: port?.problem === '' ? port.listen : '' }
    if (now.problems === this.#published.problems && now.https === this.#published.https) return
    const problems = own.length === 0 ? null : encodeProblems(kernel.name, own)
    if (this.#timer === null || kernel.phase !== 'member') return
    this.#published = now
    const listen = now.https === '' ? null : new Uint8Array(Buffer.from(now.https))
    runtime.feed({
      type: 'publish',
      facts: [
        { key: PROBLEMS_FACT, value: problems },
        { key: HTTPS_FACT, value: listen }
      ]
    })
    try {
      // Debug switches end with the agent, so their notices are not saved.
      saveProblems(dataDirectory, this.#own.length === 0 ? null : encodeProblems(kernel.name, this.#own))
    } catch (error) {
      log.warn({ error: String(error) }, 'cannot save the problems of this node')
    }
  }

  /** @returns null when no voter answers in time */
  async #askVoters(timeoutMs: number): Promise<readonly ClusterProblem[] | null> {
    const { kernel, calls } = this.#options
    const waitMs = clusterStatus(kernel).leader === null ? Math.min(timeoutMs, 2 * HEDGE_MS) : timeoutMs
    return await readFromVoters(
      otherVoters(kernel),
      { hedgeMs: HEDGE_MS, waitMs },
      async (id, signal) => await calls.ask(id, 'problems', WITH_STEPS, signal)
    )
  }
}

const fileIn = (dataDirectory: string): string => join(dataDirectory, 'problems')

/** @param fact - null for no problems. @throws when the disk is full */
function saveProblems(dataDirectory: string, fact: Uint8Array | null): void {
  if (fact === null) rmSync(fileIn(dataDirectory), { force: true })
  else replaceFileSync(fileIn(dataDirectory), fact, { durable: false })
}

function loadProblems(dataDirectory: string): Uint8Array | null {
  try {
    return new Uint8Array(readFileSync(fileIn(dataDirectory)))
  } catch {
    return null
  }
}
