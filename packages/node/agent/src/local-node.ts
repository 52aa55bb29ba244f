/** Implements `LocalNode` (status/local-node.ts), through which the API uses the parts of a running agent. */

import { HivemindError, type NodeId } from '@hivemind/base'
import { type ControlSnapshot, checkDeclaredEvent, precheck } from '@hivemind/control'
import { type FactsView, type Feed, factsOf, isReplica } from '@hivemind/feed'
import { brokenLinks, type Kernel, shutOutReporter, votersShortOfSpace, workingLeader } from '@hivemind/kernel'
import type { AddressMonitor } from './addresses/address-monitor.ts'
import type { NatDiscovery } from './addresses/nat-discovery.ts'
import { chainAt, createBackup } from './backup/backup-stream.ts'
import type { PeerCalls } from './calls/peer-calls.ts'
import type { CronLoader } from './cron/loader.ts'
import { debugClient } from './debug/debug-calls.ts'
import { errorOf } from './errors.ts'
import type { OutcomeStore } from './history/outcome-store.ts'
import { RowReader } from './history/row-reader.ts'
import { findAbsent } from './membership/roll-call.ts'
import type { Monitor } from './monitoring/monitor.ts'
import { CODE_DIRECTORY } from './processes/account.ts'
import type { ProcessLoader } from './processes/loader.ts'
import { ArchiveStore } from './roles/code/archive-store.ts'
import type { RoleLoader } from './roles/loader.ts'
import type { Runtime } from './runtime/runtime.ts'
import type { SecretService } from './secrets/service.ts'
import type { Settings } from './settings.ts'
import type { AgentStatus, LocalNode } from './status/local-node.ts'
import type { StateAge } from './status/state-age.ts'
import type { DataDirectory } from './storage/data-directory.ts'
import type { Storage } from './storage/startup-recovery.ts'
import { VERSION } from './version.ts'

/** Shortest time between two notifications of changes. */
const CHANGE_INTERVAL_MS = 100
/** A replica answers with host facts within one round trip. Waiting longer helps only if it has them. */
const HOST_FACTS_TIMEOUT_MS = 1_000

export interface LocalNodeParts {
  readonly kernel: Readonly<Kernel>
  readonly runtime: Runtime
  readonly storage: Storage
  readonly outcomes: OutcomeStore
  readonly directory: DataDirectory
  readonly settings: Settings
  /** Host facts of other nodes. */
  readonly feed: Readonly<Feed>
  readonly addresses: Pick<AddressMonitor, 'error'>
  readonly nat: NatDiscovery
  readonly roles: RoleLoader
  readonly processes: ProcessLoader
  readonly cron: CronLoader
  readonly monitor: Monitor
  readonly secrets: SecretService
  readonly calls: PeerCalls
  readonly stateAge: StateAge
  readonly stop: (reason: string) => void
}

export function createLocalNode(parts: LocalNodeParts): LocalNode {
  const {
    kernel,
    runtime,
    storage: { wal }
  } = parts
  const startedAt = Date.now()
  const reader = new RowReader(
    wal,
    () => runtime.appliedIndex.value,
    () => runtime.control().epochs
  )
  return {
    now: () => runtime.wallClock.now(),
    view: () => runtime.view(),
    clusterStatus() {
      const status = runtime.clusterStatus()
      return {
        ...status,
        appliedIndex: kernel.control.appliedIndex,
        phase: kernel.phase,
        shutOut: shutOutReporter(kernel) !== null,
        isLogFull: wal.full() !== null,
        stateAgeMs: parts.stateAge.msAt(status.lagTicks)
      }
    },
    votersShortOfSpace: level => votersShortOfSpace(kernel, level),
    control: () => runtime.control(),
    brokenLinks: () => brokenLinks(kernel),
    workingLeader: () => workingLeader(kernel),
    precheck: draft => precheck(runtime.control(), draft) ?? checkDeclaredEvent(runtime.control(), kernel.self, draft),
    monitor: parts.monitor,
    roleStatus: (...query) => parts.roles.status(...query),
    roleCleanupProblem: name => parts.roles.cleanupProblem(name),
    examineRole: role => parts.roles.examine(role),
    roleCode: parts.roles.code,
    describeRole: async (...args) => await parts.roles.describe(...args),
    checkResource: async (resource, terms) => await parts.roles.checkResource(resource, terms),
    convergence: async () => await parts.roles.convergence(),
    absentMembers: async () => await findAbsent(kernel, parts.calls),
    behindNat: () => parts.nat.table,
    whenNatChecked: async () => await parts.nat.whenChecked(),
    roleReach: async () => await parts.roles.reach(),
    askVoter: parts.secrets.askVoter,
    handOverSecrets: async () => await parts.secrets.handOver(),
    processOutput: (id, lines) => parts.processes.output(id, lines),
    nextRuns: async (job, count) => await parts.cron.nextRuns(job, count),
    broadcasts: parts.roles.broadcasts,
    agentStatus: () => agentStatus(parts, startedAt, runtime.clock.delayMs),
    hostFacts: (id, deadlineMs) => hostFacts(parts, id, Math.min(deadlineMs, HOST_FACTS_TIMEOUT_MS)),
    request: (request, deadlineMs) => runtime.request(request, deadlineMs),
    readLog: (from, limit, options) => reader.read(from, limit, options),
    firstIndex: () => wal.first(),
    ...exportAndBackup(parts),
    readableIndex: () => runtime.appliedIndex.value,
    searchLog: search => runtime.indexes.search.find(search),
    skipToType: (type, from, through, isLate) =>
      runtime.indexes.search.skipToType(type, from, through, runtime.appliedIndex.value, isLate),
    objects: runtime.indexes.objects,
    events: runtime.events,
    waitForApplied: (index, deadlineMs) => runtime.waitForApplied(index, deadlineMs),
    onApplied: listener => runtime.appliedIndex.subscribe(listener),
    onChanged: listener => onChangedThrottled(runtime, listener),
    stop: reason => parts.stop(reason),
    askDebug: debugClient(parts),
    askUsage: async (id, count, signal) => await parts.calls.ask(id, 'usage', count, signal)
  }
}

function exportAndBackup(parts: LocalNodeParts): Pick<LocalNode, 'exportState' | 'backup'> {
  const {
    runtime,
    directory,
    storage: { wal }
  } = parts
  return {
    async exportState(deadlineMs) {
      const state = await durableState(runtime, deadlineMs)
      return { chain: await chainAt(wal, state.appliedIndex), state }
    },
    async backup(deadlineMs) {
      const { self: id, name } = runtime.view()
      const state = await durableState(runtime, deadlineMs)
      const code = new ArchiveStore(directory.file(CODE_DIRECTORY))
      return createBackup({ wal, state, outcomes: parts.outcomes.record, from: { id, name }, code })
    }
  }
}

async function hostFacts({ runtime, feed }: LocalNodeParts, id: NodeId, waitMs: number): Promise<FactsView | null> {
  runtime.feed({ type: 'fetch-facts', member: id }) // Replicas ignore this, because they have all facts.
  const known = factsOf(feed, id)
  if (known !== null || isReplica(feed)) return known
  return await new Promise(resolve => {
    const finish = (): void => {
      unsubscribe()
      clearTimeout(timer)
      resolve(factsOf(feed, id))
    }
    const timer = setTimeout(finish, waitMs)
    const unsubscribe = runtime.onChanged(() => {
      if (feed.stored.has(id)) finish()
    })
  })
}

/** Wait until the last applied entry is on this disk, because the log is read from there. */
async function durableState(runtime: Runtime, deadlineMs: number): Promise<ControlSnapshot> {
  const state = runtime.copyState()
  if (state.cluster === null)
    throw new HivemindError(errorOf('HIVE_RECOVER_UNUSABLE', 'this agent does not belong to a cluster yet'))
  if (await runtime.appliedIndex.waitFor(state.appliedIndex, deadlineMs)) return state
  throw new HivemindError(errorOf('HIVE_READ_TIMEOUT', `entry ${state.appliedIndex} is not on this disk yet`))
}

function agentStatus(
  { kernel, runtime, storage, directory, settings, feed, addresses, nat }: LocalNodeParts,
  startedAt: number,
  eventLoopDelayMs: number
): AgentStatus {
  return {
    version: VERSION,
    nodeVersion: process.versions.node,
    pid: process.pid,
    startedAt,
    dataDirectory: directory.path,
    listen: runtime.net.addresses(),
    advertise: kernel.listen,
    ...(addresses.error === undefined || nat.table.has(kernel.self) ? {} : { addressError: addresses.error }),
    tickMs: settings.tickMs,
    rssBytes: process.memoryUsage.rss(),
    logBytes: storage.wal.sizeBytes(),
    eventLoopDelayMs,
    diskNotes: storage.notes,
    diskFull: storage.wal.full()?.message ?? null,
    flushMs: storage.flushes.typicalMs,
    flushes: storage.flushes.histogram,
    clockStep: runtime.wallClock.lastStep,
    factsHeld: feed.stored.size,
    followers: runtime.transfers.followers,
    peers: runtime.net.peers().map(({ id, connected, remoteAddress, rttMs, addressError }) => ({
      id,
      connected,
      remoteAddress: remoteAddress ?? '',
      rttMs: rttMs ?? null,
      ...(addressError === undefined || nat.table.has(id) ? {} : { addressError })
    }))
  }
}

function onChangedThrottled(runtime: Runtime, listener: () => void): () => void {
  let timer: NodeJS.Timeout | null = null
  const unsubscribe = runtime.onChanged(() => {
    timer ??= setTimeout(() => {
      timer = null
      listener()
    }, CHANGE_INTERVAL_MS)
  })
  return () => {
    unsubscribe()
    if (timer !== null) clearTimeout(timer)
  }
}
