/** What the log and the hypervisors say about a replica. Pure. */
import * as z from 'zod'
import { type LifeRecord, lifeOf } from '../life-cycle/record.ts'
import { hasDisks, wasEverPlaced } from '../life-cycle/state.ts'
import { type TestResult, testResult } from '../retest.ts'
import type { Topic } from '../topic.ts'
import { architectureName } from './architecture.ts'
import type { GuestRow } from './replacement.ts'
import { nodeTunnels } from './tunnels.ts'

/** `guests` has a fact for each guest, under its ID in lower case. `hypervisors` has the one fact `node`. */
export const GUEST_TOPICS = { guests: 'guests', hypervisors: 'hypervisors' } as const

export const programExit = z.object({
  /** The guest's counter `run` at the start that this exit belongs to. */
  run: z.int(),
  /** The exit code; for a signal, 128 plus its number. */
  code: z.int(),
  /** `asked`: somebody has shut it down. `interrupted`: a job whose end nobody saw; it has the code 255. */
  outcome: z.enum(['finished', 'failed', 'out-of-memory', 'asked', 'interrupted'])
})
export type ProgramExit = z.output<typeof programExit>

export const LISTENERS_MAX = 16
/** Where the program of a replica listens for TCP. Its node reports that until the replica is admitted. */
export const replicaListeners = z.array(z.object({ host: z.string().max(45), port: z.int() })).max(LISTENERS_MAX)

export const NODE_ROUTES_MAX = 256
/** The IPv4 networks that a hypervisor has routes to, such as `10.8.0.0/16`. */
export const nodeRoutes = z.array(z.cidrv4()).max(NODE_ROUTES_MAX).optional().catch(undefined)

const offer = z.object({
  routes: nodeRoutes,
  tunnels: nodeTunnels,
  node: z.object({
    drivers: z.array(z.string()),
    features: z.array(z.string()).default([]),
    memoryMiB: z.int().optional(),
    architecture: architectureName.optional(),
    storages: z.record(z.string(), z.object({ freeMiB: z.int(), floorMiB: z.int().optional() })).optional()
  })
})
type Offer = z.output<typeof offer>

/** The nodes that have reported what they offer to guests. */
export const HYPERVISOR_OFFERS: Topic<Offer, Offer> = {
  name: GUEST_TOPICS.hypervisors,
  schema: offer,
  encode: value => value
}

/** The fields of a guest's definition that say what the log wants. */
const ordered = z.object({
  wanted: z.string().default('stopped'),
  run: z.int().default(0),
  problem: z.string().default(''),
  exit: programExit.optional(),
  networks: z.array(z.object({ address: z.string().default('') })).default([])
})
export const isLoopback = (host: string): boolean => host.startsWith('127.') || host === '::1'

/** The fields of a node's fact that say what the guest really does. */
const reported = z.object({
  state: z.string(),
  install: z.int(),
  run: z.int(),
  problem: z.string(),
  young: z.boolean().optional(),
  health: z.enum(['starting', 'healthy', 'unhealthy']).optional(),
  exit: programExit.optional(),
  restarts: z.int().default(0),
  calledOff: z.int().optional(),
  wasHealthy: z.boolean().optional(),
  allRestarts: z.int().optional(),
  memoryKills: z.int().optional(),
  listeners: replicaListeners.optional(),
  lastCheck: testResult.optional(),
  writtenCopies: z.array(z.int()).optional(),
  singleFiles: z.array(z.int()).optional(),
  writtenVolumes: z.array(z.int()).optional()
})

export interface ObservedReplica {
  /**
   * - `placing`: it has no node yet. `preparing`: its node fetches its images. `prepared`: it can start at once.
   * - `starting`: it should run, and does not yet, or not for a second without a passed health check, or it has
   * crashed.
   * - `stopped`: as it was ordered; nothing is mounted. `ended`: by itself and for good, as `exit` says.
   * - `unknown`: its node is unreachable or says nothing, so it may run. `lost`: it will never run again; remove it.
   */
  readonly phase:
    | 'placing'
    | 'preparing'
    | 'prepared'
    | 'starting'
    | 'running'
    | 'stopping'
    | 'stopped'
    | 'ended'
    | 'unknown'
    | 'lost'
  /** The address in its first network; empty until it has one. */
  readonly address: string
  /** Absent without a health check, and while it does not run. */
  readonly health?: 'starting' | 'healthy' | 'unhealthy' | undefined
  /** Whether its health check has passed since its program last started. */
  readonly wasHealthy?: boolean | undefined
  /** The result of its latest health check, while the deployer asks for a round of tests. */
  readonly lastCheck?: TestResult | undefined
  /** The indexes of those `files` to which it has written. */
  readonly writtenCopies?: readonly number[] | undefined
  /** Those of them that are no folder. */
  readonly singleFiles?: readonly number[] | undefined
  /** The indexes of those `VOLUME`s without a volume to which it has written. Absent up to release 0.1.8. */
  readonly writtenVolumes?: readonly number[] | undefined
  /** The last end of its program since it was told to start, also if it runs again. */
  readonly exit?: ProgramExit | undefined
  /** How often it was started again by its node. Ten minutes without a crash reset it. */
  readonly restarts: number
  /** Totals since the replica came to its node: restarts for any reason, and processes killed for lack of memory. */
  readonly allRestarts?: number | undefined
  readonly memoryKills?: number | undefined
  readonly listeners?: z.output<typeof replicaListeners> | undefined
  /** Why it has no node, what its node is doing, or what fails. It has no output of the program. */
  readonly problem: string
}

type Row = Pick<GuestRow, 'id' | 'name' | 'parent' | 'definition'>

/** @param facts - what the replica's node publishes on the topic `guests`; undefined if it does not report */
export function replicaStatus(row: Row, facts: Readonly<Record<string, unknown>> | undefined): ObservedReplica {
  const order = ordered.safeParse(row.definition).data
  if (order === undefined) return { phase: 'lost', address: '', restarts: 0, problem: 'its definition is invalid' }
  const fact = reported.safeParse(facts?.[row.id.toLowerCase()]).data
  const exit = [order.exit, fact?.exit].find(one => one?.run === order.run)
  return {
    phase: order.exit?.run === order.run ? 'ended' : phaseOf(lifeOf(row), order, fact, facts !== undefined),
    address: order.networks[0]?.address ?? '',
    health: fact?.health,
    exit,
    restarts: fact?.restarts ?? 0,
    wasHealthy: fact?.wasHealthy,
    allRestarts: fact?.allRestarts,
    memoryKills: fact?.memoryKills,
    problem: fact?.problem || order.problem,
    ...(fact?.listeners && { listeners: fact.listeners }),
    ...(fact?.lastCheck && { lastCheck: fact.lastCheck }),
    ...(fact?.writtenCopies && { writtenCopies: fact.writtenCopies }),
    ...(fact?.singleFiles && { singleFiles: fact.singleFiles }),
    ...(fact?.writtenVolumes && { writtenVolumes: fact.writtenVolumes })
  }
}

function phaseOf(
  record: LifeRecord,
  { wanted, run }: z.output<typeof ordered>,
  fact: z.output<typeof reported> | undefined,
  isReporting: boolean
): ObservedReplica['phase'] {
  if (record.parent === '') return wasEverPlaced(record) ? 'lost' : 'placing'
  if (!hasDisks(record)) return 'lost'
  if (!isReporting || fact?.state === 'unknown') return 'unknown'
  // A node that has just begun has not looked at all its guests yet.
  if (fact === undefined) return run === 0 ? 'preparing' : 'unknown'
  const hasNoProcess = fact.state === 'stopped' || fact.install === 0
  if (wanted === 'stopped' && run > 0) return hasNoProcess && fact.calledOff === run ? 'stopped' : 'stopping'
  if (fact.install === 0) return 'preparing'
  if (wanted === 'stopped') return fact.state === 'stopped' ? 'prepared' : 'preparing'
  const isUp = fact.state === 'running' && fact.run === run && (fact.young !== true || fact.health === 'healthy')
  return isUp ? 'running' : 'starting'
}
