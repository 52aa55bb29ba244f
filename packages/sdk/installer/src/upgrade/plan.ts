/** Which nodes `upgrade run` upgrades, and when it refuses to begin. Pure. */

import { areCompatible, isOlder, warningLine } from '@hivemind/base'
import { isOfPool, isUp, type Member, machineOf } from '../cluster.ts'
import { type PackageFacts, sourceFor } from '../debian-package.ts'
import type { Surveyed } from '../machine/machine.ts'
import { DISK_BYTES_MIN, lacksDisk, mixedReleaseRefusals, packageRefusals } from '../setup/plan.ts'
import { warningOf } from '../warning-types.ts'

export const BACKUP_DIR = '/var/backups/hivemind'

/** The release to install, with a package for each processor. */
export interface Release<Source extends PackageFacts = PackageFacts> {
  readonly version: string
  readonly sources: readonly Source[]
}

export interface UpgradeNode<One extends Surveyed = Surveyed> {
  readonly member: Member
  readonly machine: One
}

export interface UpgradePlan<One extends Surveyed = Surveyed> {
  readonly refusals: readonly string[]
  readonly nodes: ReadonlyArray<UpgradeNode<One>>
  /** Older machines of pools, which are replaced instead. */
  readonly leftToPools: readonly string[]
  readonly voters: number
}

/** @param members - in the order of `upgrade status` */
export function planUpgrade<One extends Surveyed>(
  members: readonly Member[],
  machines: readonly One[],
  release: Release
): UpgradePlan<One> {
  const isBehind = ({ version }: Member): boolean => isOlder(version, release.version)
  const unreached = members.filter(member => isBehind(member) && machineOf(member, machines) === undefined)
  const reached = members.flatMap(member => {
    const machine = machineOf(member, machines)
    return machine === undefined ? [] : [{ member, machine }]
  })
  // The node at which a run has stopped goes first, so that a bad package never reaches a second one.
  const interrupted = reached.filter(({ machine }) => machine.survey.isUpgrading)
  const due = reached.filter(({ member, machine }) => isBehind(member) || machine.survey.version !== release.version)
  const nodes = [...new Set([...interrupted, ...due])]
  const down = members.filter(
    member => !isUp(member) && (member.wanted === 'voter' || !isOfPool(member)) && member !== interrupted[0]?.member
  )
  return {
    refusals: [
      ...mixedReleaseRefusals(release.sources),
      ...unreached
        .filter(member => !isOfPool(member))
        .map(({ name }) => `node ${name} could not be reached over ssh; specify it as [user@]host[:port]`),
      ...(nodes.length === 0 ? [] : down.map(({ name }) => `node ${name} is down; start or remove it first`)),
      ...nodes.flatMap(node => refusalsOf(node, release).map(reason => `node ${node.member.name}: ${reason}`))
    ],
    nodes,
    leftToPools: unreached.filter(isOfPool).map(({ name }) => name),
    voters: members.filter(({ wanted }) => wanted === 'voter').length
  }
}

function refusalsOf({ member: { version }, machine }: UpgradeNode, release: Release): string[] {
  const { packages, isUpgrading, freeDiskBytes } = machine.survey
  if (!packages.has('hivemind') && !isUpgrading)
    return ['it was not installed from the Debian package, so upgrade it by hand']
  if (isOlder(release.version, version))
    return [`it runs ${version}, which is newer than the package, ${release.version}`]
  if (!areCompatible(release.version, version))
    return [`it runs ${version}, which is not compatible with ${release.version}`]
  const source = sourceFor(machine, release.sources)
  return [...packageRefusals(machine, source), ...(freeDiskBytes < DISK_BYTES_MIN ? [lacksDisk(freeDiskBytes)] : [])]
}

/** What apt must fetch before it installs a release. Node needs this library from 0.1.8 on. */
export const librariesToInstall = ({ survey }: Surveyed, { version }: Release): string[] =>
  isOlder(version, '0.1.8') ? [] : ['libatomic1'].filter(one => !survey.packages.has(one))

const originsOf = ({ sources }: Release): string => [...new Set(sources.map(({ origin }) => origin))].join(', ')

export const upgradePlanText = ({ nodes, voters }: UpgradePlan, release: Release): string =>
  [
    `Save a backup in ${BACKUP_DIR} on a node, and then install hivemind ${release.version} ` +
      `(${originsOf(release)}) in this order:`,
    ...nodes.map(
      ({ member, machine: { destination, survey } }) =>
        `  ${member.name} (${destination}), ${survey.isUpgrading ? 'where an earlier run has stopped' : `from ${survey.version}`}`
    ),
    'Each agent restarts, while its guests and load balancer keep running. During the restart, its name server ' +
      'does not answer, and its floating addresses are released.',
    ...(voters < 3
      ? [
          warningLine(
            warningOf(
              'voter-restarts',
              'with fewer than three voters, the cluster accepts no changes while a voter restarts'
            )
          )
        ]
      : [])
  ].join('\n')
