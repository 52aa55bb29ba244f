/** Looks at the machines, their cluster and the package, and makes the plan. It changes nothing. */
import { type Cluster, findCluster, isDialable, isUp, isVoter, type KnownCluster, machineOf } from '../cluster.ts'
import {
  type Checkout,
  checkoutPackages,
  givenPackages,
  installedPackage,
  type PackageSource
} from '../debian-package.ts'
import { refusal } from '../errors.ts'
import { findShortages } from '../machine/apt.ts'
import { type Machine, surveyMachines, type Tools } from '../machine/machine.ts'
import { type Link, probeLinks } from '../machine/reachability.ts'
import { type Inventory, packagesToInstall, planSetup, runsReleaseOf, type SetupPlan } from './plan.ts'

export interface SetupRequest {
  /** Random, and the same for all runs on this computer. The first node keeps it, so a later run knows its cluster. */
  readonly id: string
  /** The name of the cluster and of its context. */
  readonly name: string
  readonly destinations: readonly string[]
  /** The cluster to which the machines are added; null for a new one. */
  readonly known: KnownCluster | null
  readonly packageFiles: readonly string[]
  readonly checkout: Checkout | null
  /** Packages of other roles than those of applications. */
  readonly packages: readonly string[]
  readonly needsContext: boolean
  /** Whether the context is one that `setup` has added, or will add. */
  readonly ownsContext: boolean
  /** The name for the token of a new context. It ends with a dash and `id`. */
  readonly tokenName: string
  /** ID of the node to which the context leads, if that context does not answer. */
  readonly silentGateway: string | undefined
  /** Whether a run has begun to create the cluster, and has not shown its recovery key. */
  readonly owesKey: boolean
}

export interface Setup {
  readonly request: SetupRequest
  readonly inventory: Omit<Inventory<Machine>, 'cluster' | 'sources'> & {
    readonly cluster: Cluster | null
    readonly sources: readonly PackageSource[]
  }
  readonly plan: SetupPlan<Machine>
  /** The machine to which the context leads. */
  readonly gateway: Machine
  /** The named and the promoted voters, which the context uses while its own machine is down. */
  readonly spareGateways: readonly Machine[]
  /** Whether the context only gets a new token, and keeps its address. */
  readonly renewsToken: boolean
  readonly needsNewKey: boolean
}

/** @throws {HivemindError} HIVE_INSTALL_REFUSED with all reasons */
export async function prepareSetup(request: SetupRequest, tools: Tools): Promise<Setup> {
  const { destinations, packageFiles, packages, silentGateway } = request
  const {
    machines: named,
    machines: [first],
    failures
  } = await surveyMachines(destinations, tools)
  if (first === undefined || failures.length > 0) throw refusal(...failures)
  const founded = named.find(({ survey }) => survey.foundedBy === request.id)?.survey.agent?.cluster
  // Only its ID can name a cluster that this computer has not seen, so none is changed by accident.
  const id = founded || named.find(({ survey }) => survey.agent?.cluster === request.name)?.survey.agent?.cluster
  const known = request.known ?? (id ? { id, destinations: {}, members: [] } : null)
  const cluster = known === null ? null : await findCluster(known, named, tools)
  // Behind a jump host the context does not answer either, but its node is up.
  const hasLostGateway =
    silentGateway !== undefined && cluster?.members.some(one => one.id === silentGateway && isUp(one)) === false
  const renewsToken = request.needsContext && request.ownsContext && request.known !== null && !hasLostGateway
  const needsContext = hasLostGateway || (request.needsContext && !renewsToken)
  const gateway = cluster?.seed ?? first
  const sources =
    packageFiles.length === 0
      ? findPackages(named, cluster, checkoutPackages(request.checkout, tools.ssh.signal))
      : await givenPackages(packageFiles, gateway)
  tools.reporter.step('checking apt for the packages that the roles need')
  const shortages = await findShortages(named, machine => packagesToInstall(machine, packages))
  tools.reporter.step('testing whether the machines can reach each other')
  const links = await probeCluster(named, cluster)
  const inventory = { named, cluster, sources, shortages, packages, needsContext, links }
  const plan = planSetup<Machine>(inventory)
  if (plan.refusals.length > 0) throw refusal(...plan.refusals)
  const needsNewKey = request.owesKey && cluster !== null && cluster.id === founded
  const promoted =
    cluster?.members
      .filter(({ name }) => plan.promotions.includes(name))
      .flatMap(member => machineOf(member, cluster.machines) ?? []) ?? []
  const voters = new Set([...plan.nodes.filter(node => node.isVoter).map(({ machine }) => machine), ...promoted])
  if (needsContext) voters.delete(gateway)
  const spareGateways = request.ownsContext ? [...voters] : []
  return { request: { ...request, needsContext }, inventory, plan, gateway, spareGateways, renewsToken, needsNewKey }
}

export async function probeCluster(named: readonly Machine[], cluster: Cluster | null): Promise<Link[]> {
  // A machine that is named twice can listen only once. The plan refuses it.
  const distinct = new Map(named.map(machine => [machine.survey.identity, machine]))
  const empty = [...distinct.values()].filter(({ survey }) => survey.agent === null)
  return await probeLinks([...empty, ...(cluster?.machines ?? [])], cluster?.members.filter(isDialable) ?? [])
}

/**
 * A voter's package, or else the checkout's, or else one that a new machine has already. The files of a plain node are
 * never copied: an attacker on it would become root on the new machines. It could also pose as a new machine, so in an
 * existing cluster such a machine only keeps its own package. Other releases than the cluster's come last.
 */
function findPackages(
  named: readonly Machine[],
  cluster: Cluster | null,
  built: readonly PackageSource[]
): PackageSource[] {
  const installedOn = (machines: readonly Machine[]): PackageSource[] =>
    machines.filter(({ survey }) => survey.packages.has('hivemind') && !survey.isUpgrading).map(installedPackage)
  const empty = named.filter(({ survey }) => survey.agent === null)
  const voters = cluster?.members.filter(isVoter).flatMap(voter => machineOf(voter, cluster.machines) ?? []) ?? []
  const brought = empty.flatMap(machine =>
    installedOn([machine]).map(source => (cluster === null ? source : { ...source, onlyFor: machine.destination }))
  )
  const sources = [...installedOn(voters), ...built, ...brought]
  const rank = (source: PackageSource): number => (runsReleaseOf(cluster?.members ?? [], source) ? 0 : 1)
  return sources.sort((one, other) => rank(one) - rank(other))
}
