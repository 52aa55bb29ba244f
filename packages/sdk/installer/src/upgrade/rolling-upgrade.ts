/** Upgrades the nodes of a cluster over ssh, one at a time. */
import { setTimeout as delay } from 'node:timers/promises'
import { HivemindError } from '@hivemind/base'
import * as z from 'zod'
import { type Cluster, findCluster, type KnownCluster } from '../cluster.ts'
import {
  type Checkout,
  checkoutPackages,
  givenPackages,
  INSTALL_PACKAGE,
  loadPackages,
  type PackageSource,
  REPACK,
  receivePackage
} from '../debian-package.ts'
import { errorOf, failure, refusal } from '../errors.ts'
import { findShortages } from '../machine/apt.ts'
import { type Machine, surveyMachines, type Tools } from '../machine/machine.ts'
import { quoted } from '../machine/ssh.ts'
import { STATE_DIR } from '../machine/survey.ts'
import { shortageRefusals } from '../setup/plan.ts'
import { faultsOf, obstacleOf, readHealth, readProblems } from './health.ts'
import {
  BACKUP_DIR,
  librariesToInstall,
  planUpgrade,
  type Release,
  type UpgradeNode,
  type UpgradePlan
} from './plan.ts'
import { startingPointRefusal } from './starting-point.ts'

export interface UpgradeRequest {
  /** Nodes that ssh reaches in another way than this computer remembers. */
  readonly destinations: readonly string[]
  /** Null for the cluster of these destinations. */
  readonly known: KnownCluster | null
  readonly packageFiles: readonly string[]
  readonly checkout: Checkout | null
  /** How long the cluster may take to be healthy after each node. */
  readonly waitMs: number
}

export interface Upgrade {
  readonly cluster: Cluster
  readonly release: Release<PackageSource>
  readonly plan: UpgradePlan<Machine>
  readonly waitMs: number
}

const PREVIOUS = `${STATE_DIR}/previous.deb`
/**
 * This file exists from before the installation until the cluster is healthy. It lists the faults from before the
 * upgrade.
 */
const UPGRADING = `${STATE_DIR}/upgrading`
/** Every node is older than this release, so `upgrade status` puts all of them in order. */
const FUTURE_RELEASE = '999999.0.0'
const order = z.object({ item: z.object({ remaining: z.array(z.string()) }), meta: z.object({ stale: z.boolean() }) })
/** A problem is listed only when it has lasted ten seconds. */
const STEADY_MS = 12_000
const POLL_MS = 3_000

/** Changes nothing. @throws {HivemindError} HIVE_INSTALL_REFUSED with all reasons */
export async function prepareUpgrade(request: UpgradeRequest, tools: Tools): Promise<Upgrade> {
  const { packageFiles, checkout, waitMs } = request
  const { machines: named, failures } = await surveyMachines(request.destinations, tools)
  if (failures.length > 0) throw refusal(...failures)
  const id = request.known?.id ?? named[0]?.survey.agent?.cluster
  if (id === undefined) throw refusal('there is no cluster to upgrade; choose its context, or specify one of its nodes')
  const strangers = named.filter(({ survey }) => survey.agent?.cluster !== id)
  if (strangers.length > 0)
    throw refusal(...strangers.map(({ destination }) => `${destination}: it is not a node of the cluster ${id}`))
  const cluster = await findCluster(request.known ?? { id, destinations: {}, members: [] }, named, tools)
  const sources =
    packageFiles.length === 0
      ? checkoutPackages(checkout, tools.ssh.signal)
      : await givenPackages(packageFiles, cluster.seed)
  if (sources[0] === undefined) throw refusal('there is no package to install; add --package FILE')
  const release = { version: sources[0].version, sources }
  const unready = await startingPointRefusal(cluster.members, release.version, () => readProblems(cluster.seed))
  if (unready !== null) throw refusal(unready)
  const {
    item: { remaining },
    meta: { stale }
  } = await cluster.seed.ask(['upgrade', 'status', '--to', FUTURE_RELEASE], order)
  const members = cluster.members.toSorted((one, other) => remaining.indexOf(one.name) - remaining.indexOf(other.name))
  const plan = planUpgrade(members, cluster.machines, release)
  if (plan.refusals.length > 0) throw refusal(...cluster.failures, ...plan.refusals)
  if (stale && plan.nodes.length === 0)
    throw refusal(
      `${cluster.seed.destination} is behind or has no quorum, so it cannot tell which release each node runs`
    )
  await expectLibraries(plan, release)
  return { cluster, release, plan, waitMs }
}

/** Otherwise apt would fail at one node, after the nodes before it have been upgraded. */
async function expectLibraries({ nodes }: UpgradePlan<Machine>, release: Release): Promise<void> {
  const machines = nodes.map(({ machine }) => machine)
  const shortages = await findShortages(machines, machine => librariesToInstall(machine, release))
  const refusals = nodes.flatMap(({ member, machine }) =>
    shortageRefusals(machine, shortages).map(reason => `node ${member.name}: ${reason}`)
  )
  if (refusals.length > 0) throw refusal(...refusals)
}

/** @throws {HivemindError} HIVE_INSTALL_UPGRADE_STOPPED with the way back, or HIVE_INSTALL_FAILED if none is needed */
export async function performUpgrade(upgrade: Upgrade, tools: Tools): Promise<void> {
  const {
    cluster: { seed },
    release,
    plan
  } = upgrade
  const { reporter } = tools
  reporter.step('preparing the package')
  const packageOf = await loadPackages(
    plan.nodes.map(({ machine }) => machine),
    release.sources
  )
  reporter.step('saving a backup')
  const backup = `${BACKUP_DIR}/before-upgrade-${new Date().toISOString().replaceAll(':', '')}.hivebak`
  await seed.change([`mkdir -p ${BACKUP_DIR}`, `hivemind backup save ${backup}`])
  reporter.done(`saved the backup ${backup} on ${seed.destination}`)
  for (const node of plan.nodes) {
    const {
      member: { name },
      machine
    } = node
    const content = packageOf(machine)
    reporter.step(`${name}: keeping a copy of its package`)
    const excused = await beginUpgrade(node)
    try {
      reporter.step(`${name}: installing ${release.version}`)
      // The package does not restart an agent that has failed for good, as it may have after a bad package.
      await machine.change([receivePackage(content), INSTALL_PACKAGE, 'systemctl start --no-block hivemind'], content)
      await awaitHealth(node, excused, upgrade, tools)
    } catch (error) {
      throw stoppedAt(node, error as Error)
    }
    await machine.change([`rm -f ${UPGRADING}`])
    reporter.done(`${name}: runs ${release.version}, and the cluster is healthy`)
  }
}

/** Keep the way back and the present faults on the node, unless an interrupted run has. @returns keys of the faults */
async function beginUpgrade({ member, machine }: UpgradeNode<Machine>): Promise<string[]> {
  if (machine.survey.isUpgrading) return (await machine.run(`cat ${UPGRADING}`)).toString().split('\n')
  const health = await readHealth(machine)
  const faults = [...faultsOf(health).keys()]
  const obstacle = obstacleOf(health, member.version, faults)
  if (obstacle !== null) throw failure(`node ${member.name} was not upgraded, because ${obstacle}`)
  await machine.change([
    REPACK,
    `mkdir -p ${STATE_DIR}`,
    `mv repacked.deb ${PREVIOUS}`,
    `sync_files ${PREVIOUS} ${STATE_DIR}`,
    `printf %s ${quoted(faults.join('\n'))} > ${UPGRADING}`
  ])
  return faults
}

/** Wait until one process of the agent has seen a healthy cluster for a while. */
async function awaitHealth(
  { member, machine }: UpgradeNode<Machine>,
  excused: readonly string[],
  { release, waitMs }: Upgrade,
  { reporter, ssh: { signal } }: Tools
): Promise<void> {
  const endMs = performance.now() + waitMs
  let steady: { readonly pid: number; readonly sinceMs: number } | null = null
  for (; ; await delay(POLL_MS, undefined, { signal })) {
    try {
      const health = await readHealth(machine)
      const { pid } = health.status.item.agent
      steady ??= { pid, sinceMs: performance.now() }
      const obstacle = pid === steady.pid ? obstacleOf(health, release.version, excused) : 'its agent has restarted'
      if (obstacle !== null) throw new Error(obstacle)
      if (performance.now() - steady.sinceMs >= STEADY_MS) return
      reporter.step(`${member.name}: checking that the cluster stays healthy`)
    } catch (error) {
      if (performance.now() > endMs) throw error
      steady = null
      reporter.step(`${member.name}: waiting: ${(error as Error).message}`)
    }
  }
}

function stoppedAt({ member: { name }, machine: { destination } }: UpgradeNode, cause: Error): HivemindError {
  const hint =
    `Later nodes were not touched, and the next run begins with ${name}. As root on ${destination}, see why ` +
    'with hivemind problems or journalctl -u hivemind, ' +
    `or go back with: dpkg -i ${PREVIOUS} && systemctl start hivemind && rm ${UPGRADING}`
  const message = `the upgrade has stopped at node ${name}: ${cause.message}`
  return new HivemindError(errorOf('HIVE_INSTALL_UPGRADE_STOPPED', message, { hint }), { cause })
}
