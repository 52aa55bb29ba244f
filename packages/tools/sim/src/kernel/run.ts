/**
 * Runs one seed of the kernel simulation: a cluster is founded; nodes join, are removed, crash and restart while
 * clients append; then the faults end.
 *
 * Pure.
 */

import { clusterId, draw, nodeId, prng, wallMs } from '@hivemind/base'
import { bootstrapEntries, type JoinPlan } from '@hivemind/kernel'
import { historiesAgree } from '../checkers/histories-agree.ts'
import { allCheckers } from '../checkers/index.ts'
import { FORGED } from '../checkers/intruders.ts'
import { drawMachineFaults, NO_FAULTS } from '../faults.ts'
import type { Checker } from '../history.ts'
import { withLimits } from '../limits.ts'
import { network } from '../network.ts'
import { between, percent, pick } from '../random.ts'
import { guarded, hasFailed, newSimulation, type Simulation, tally } from '../simulation.ts'
import { runTick, wrongClocks } from './clock.ts'
import { injectFaults } from './fault-injection.ts'
import { newForger } from './forged-messages.ts'
import { toolsOf } from './kernel-tools.ts'
import { type KernelNode, newNode } from './node.ts'
import { stepInputs } from './node-effects.ts'
import { bootNode } from './node-lifecycle.ts'
import { breakLinks } from './phases/broken-links.ts'
import { copyDisks } from './phases/copied-disks.ts'
import { failJoins } from './phases/failed-joins.ts'
import { letNodesLag } from './phases/lagging-nodes.ts'
import { runLivenessPhase } from './phases/liveness-phase.ts'
import { moveNodes } from './phases/moved-nodes.ts'
import { restoreDisks } from './phases/restored-disks.ts'
import { SlowCluster } from './phases/slow-disks.ts'
import type { KernelSimulation } from './simulation.ts'
import { newStorage } from './storage.ts'
import { newClient } from './workload/clients.ts'
import { newOperator } from './workload/operator.ts'
import { newSubscriber } from './workload/subscribers.ts'
import { newTaskWorkload, type TaskWorkload } from './workload/task-workload.ts'
import { drawWorkload, type Workload } from './workload/workload.ts'

export interface KernelOptions {
  readonly seed: number
  readonly ticks: number
  readonly traced: boolean
  readonly checkers?: readonly Checker[]
  /** A member sends forged messages. */
  readonly forges?: boolean
}

const FOUNDER = nodeId('a')
const CLUSTER = clusterId('c-sim')
interface JoiningNode {
  readonly name: string
  readonly voter: boolean
  readonly token: string
  readonly percent: number
}

/**
 * The nodes that may join, with their probability. Two secrets are wrong, and two nodes share a token with a single
 * use.
 */
const JOINING_NODES: readonly JoiningNode[] = [
  { name: 'b', voter: true, token: 'voters', percent: 100 },
  { name: 'c', voter: true, token: 'voters', percent: 100 },
  { name: 'd', voter: true, token: 'voters', percent: 50 },
  { name: 'e', voter: true, token: 'voters', percent: 50 },
  { name: 'f', voter: false, token: 'members', percent: 50 },
  { name: 'g', voter: false, token: 'single', percent: 30 },
  { name: 'h', voter: false, token: 'single', percent: 30 },
  { name: 'i', voter: false, token: `${FORGED}-token`, percent: 20 },
  { name: 'j', voter: true, token: `${FORGED}-secret`, percent: 20 }
]

/** Beside a forger or nodes that are shut out there are always plain members, which relay the log to each other. */
const RELAYS: readonly JoiningNode[] = ['k', 'l', 'm'].map(name => ({
  name,
  voter: false,
  token: 'members',
  percent: 100
}))

/** Run one seed. */
export const simulateKernel = (choices: KernelOptions): Promise<KernelSimulation> => simulate(choices, null)

/** The same with a member that forges messages. */
export const simulateForgeries = (choices: KernelOptions): Promise<KernelSimulation> =>
  simulate({ ...choices, forges: true }, null)

/** The same with roles, tasks and cron jobs. */
export const simulateTasks = (choices: KernelOptions): Promise<KernelSimulation> =>
  simulate(choices, newTaskWorkload(choices.seed))

/**
 * The same with an admin who shuts out absent nodes. No disk loses data: a voter that is shut out cannot outvote a
 * damaged one.
 */
export function simulateEpochs({ seed, ticks, traced, checkers }: KernelOptions): Promise<KernelSimulation> {
  const base = newSimulation(seed, checkers ?? allCheckers(), traced)
  const workload = { ...drawWorkload(base), wipes: false }
  const start = { ...base, faults: { ...base.faults, damagePermille: 0 }, shutOuts: new Set<string>() }
  return withLimits(workload.limits, () => runPhases(start, workload, null, ticks, '0.1.4'))
}

/** A healthy cluster in which disks go back in time, and one is started twice. */
export const simulateRestores = ({ checkers, ...choices }: KernelOptions): Promise<KernelSimulation> =>
  simulate({ ...choices, checkers: checkers ?? [historiesAgree()] }, null, async sim => {
    await restoreDisks(sim)
    await copyDisks(sim)
  })

/** A healthy cluster whose nodes move to other addresses. */
export const simulateMoves = (choices: KernelOptions): Promise<KernelSimulation> => simulate(choices, null, moveNodes)

/** A healthy cluster of the present release, in which nodes die while they join. */
export const simulateJoins = (choices: KernelOptions): Promise<KernelSimulation> =>
  simulate(choices, null, failJoins, '0.1.1')

/** A healthy cluster with roles and tasks, whose links then break for a long time. */
export function simulateLinks({ seed, ticks, traced, checkers }: KernelOptions): Promise<KernelSimulation> {
  const base = { ...newSimulation(seed, checkers ?? allCheckers(), traced), faults: NO_FAULTS }
  const workload = { ...drawWorkload(base), wipes: false, clients: 1 }
  const tasks = newTaskWorkload(seed)
  return withLimits(workload.limits, () => runScenario(base, workload, ticks, breakLinks, '0.1.4', tasks))
}

/** Nodes fall behind for a long time. No disk loses data, and every eighth cluster has a single node. */
export function simulateLags({ seed, ticks, traced, checkers }: KernelOptions): Promise<KernelSimulation> {
  const base = newSimulation(seed, checkers ?? allCheckers(), traced)
  const workload = { ...drawWorkload(base), wipes: false }
  const start = { ...base, faults: { ...base.faults, damagePermille: 0 }, reportsPauses: true }
  return withLimits(workload.limits, async () => {
    const sim = newKernelSimulation(start, workload, null, '0.1.0')
    if (seed % 8 === 0) for (const id of sim.nodes.keys()) if (id !== FOUNDER) sim.nodes.delete(id)
    await letNodesLag(sim, ticks)
    return sim
  })
}

/** Three or five voters and a plain member, without faults and with the usual limits. */
export function startSlowCluster(seed: number, { voters = 3, largeSegments = true } = {}): Promise<SlowCluster> {
  const base = { ...newSimulation(seed, allCheckers(), false), faults: NO_FAULTS }
  const workload = { limits: {}, leaseReads: false, clients: 0, readPermille: 0, wipes: false, largeSegments }
  const joining = [...JOINING_NODES.slice(0, voters - 1), ...RELAYS.slice(0, 1)].map(one => ({ ...one, percent: 100 }))
  return new SlowCluster(newKernelSimulation({ ...base, joining }, workload, null, '0.1.4')).settle()
}

/** What happens to a healthy cluster. */
type Scenario = (sim: KernelSimulation) => Promise<void>

function simulate(
  { seed, ticks, traced, checkers, forges = false }: KernelOptions,
  tasks: TaskWorkload | null,
  scenario: Scenario | null = null,
  release = '0.1.0'
): Promise<KernelSimulation> {
  const base = newSimulation(seed, checkers ?? allCheckers(), traced)
  const workload = drawWorkload(base)
  return withLimits(workload.limits, () =>
    scenario === null
      ? runPhases({ ...base, forger: forges ? newForger(seed, ticks) : null }, workload, tasks, ticks)
      : runScenario({ ...base, faults: NO_FAULTS }, workload, ticks, scenario, release)
  )
}

async function runScenario(
  base: Simulation,
  workload: Workload,
  ticks: number,
  scenario: Scenario,
  release: string,
  tasks: TaskWorkload | null = null
): Promise<KernelSimulation> {
  const sim = newKernelSimulation(base, workload, tasks, release)
  while (sim.tick < ticks && !hasFailed(sim)) {
    guarded(sim, () => {
      injectFaults(sim)
    }) // There are none, but this starts the nodes that join.
    await runTick(sim)
  }
  await scenario(sim)
  return sim
}

/** What a simulation begins with. */
type Start = Simulation &
  Partial<Pick<KernelSimulation, 'forger' | 'shutOuts' | 'reportsPauses'>> & {
    readonly joining?: readonly JoiningNode[]
  }

async function runPhases(
  base: Start,
  workload: Workload,
  tasks: TaskWorkload | null,
  ticks: number,
  release = base.forger == null ? '0.1.0' : '0.1.2'
): Promise<KernelSimulation> {
  const sim = newKernelSimulation(base, workload, tasks, release)
  while (sim.tick < ticks && !hasFailed(sim)) {
    guarded(sim, () => {
      injectFaults(sim)
    })
    await runTick(sim)
  }
  if (!hasFailed(sim)) await runLivenessPhase(sim)
  return sim
}

function newKernelSimulation(
  base: Start,
  workload: Workload,
  tasks: TaskWorkload | null,
  release: string
): KernelSimulation {
  // Connections neither duplicate nor replay frames.
  const machine = drawMachineFaults(base, base.faults)
  const faults = { ...base.faults, duplicatePercent: 0, replayPermille: 0, machine }
  const lies = faults.damagePermille > 0
  const sim: KernelSimulation = {
    ...base,
    faults,
    net: network(),
    nodes: new Map(),
    links: new Map(),
    joinRequests: new Map(),
    clients: Array.from({ length: workload.clients }, (_, at) => newClient(`c${at + 1}`)),
    subscribers: ['s1', 's2'].map(newSubscriber),
    operator: newOperator(),
    removed: new Set(),
    scheduled: new Map(),
    nextNumber: 1,
    awaited: new Map(),
    faultyDisk: lies ? nodeId(pick(base, ['a', 'b', 'c'])) : null,
    votersMin: lies ? 3 : 2,
    withoutPower: new Set(),
    wrongClocks: wrongClocks(prng(base.seed)),
    halfOpen: false,
    workload,
    release,
    tasks,
    forger: base.forger ?? null,
    shutOuts: base.shutOuts ?? null,
    reportsPauses: base.reportsPauses ?? false,
    dialOnly: new Set(),
    stepInputs
  }
  const founder = { id: FOUNDER, name: FOUNDER, addresses: [`${FOUNDER}:1`], version: release }
  const entries = bootstrapEntries(
    toolsOf(FOUNDER),
    { prng: prng(base.seed) },
    CLUSTER,
    'sim',
    founder,
    wallMs(1),
    'account:root@a'
  )
  sim.nodes.set(FOUNDER, newNode(newStorage(FOUNDER), null, entries))
  const usual = sim.forger === null && sim.shutOuts === null ? JOINING_NODES : [...JOINING_NODES, ...RELAYS]
  for (const one of base.joining ?? usual)
    if (percent(sim, one.percent)) sim.nodes.set(nodeId(one.name), joiningNode(sim, one))
  for (const node of sim.nodes.values()) {
    drift(sim, node)
    if (node.upAt <= 0) bootNode(sim, node)
  }
  return sim
}

function drift(sim: KernelSimulation, node: KernelNode): void {
  const { driftPercent } = sim.faults.machine
  node.rate = between(sim, 100 - driftPercent, 100 + driftPercent)
  node.clockMs = draw(sim, 4) * 1_500
  if (node.rate !== 100) tally(sim, 'clocks that drift')
}

function joiningNode(sim: KernelSimulation, { name, voter, token }: JoiningNode): KernelNode {
  const secret = token === `${FORGED}-secret` ? 'guessed' : `secret of ${token}`
  const id = token === `${FORGED}-secret` ? 'voters' : token
  const first = percent(sim, 50) ? [] : ['b:1']
  const plan: JoinPlan = {
    addresses: [...first, `${FOUNDER}:1`, 'c:1', 'd:1'],
    name,
    listen: [`${name}:1`],
    version: sim.release,
    voter,
    token: { id, secretHash: secret, cluster: CLUSTER, voters: ['a', 'b', 'c'].map(nodeId) }
  }
  const node = newNode(newStorage(nodeId(name)), plan, [])
  node.upAt = between(sim, 20, 400)
  return node
}
