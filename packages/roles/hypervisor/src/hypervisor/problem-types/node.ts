/** The types of problems of this node's storages, drivers and memory. Pure. */

import { defineProblem, hivemind, type Step, step } from '@hivemind/role'
import { formatSize } from '@hivemind/system'
import { MIB } from '../os/files.ts'
import { NEARLY_FULL_PERCENT } from '../os/storages.ts'

export interface Fault {
  readonly node: string
  readonly why: string
}

export type ServiceName = Readonly<Record<'application' | 'service', string>>

/** The files that the removed replicas of a service had written outside their volumes. */
export interface KeptService extends ServiceName {
  /** The paths in the container. */
  readonly paths: readonly string[]
  /** Where they are on the node. */
  readonly directory: string
  readonly replicas: number
  /** Whether the node keeps no more replicas of this service, and may have deleted the files of some. */
  readonly isFull: boolean
  /** When the oldest of them are deleted. */
  readonly until: number
}

/** The replica that is blamed when shared memory runs out. */
export interface Suspect extends ServiceName {
  readonly id: string
  readonly grownMiB: number
}

export interface LimitAdvice {
  /** The largest limit that fits. */
  readonly limitMiB: number
  /** Whether the update to that limit would otherwise need room for the old replicas too. */
  readonly needsStopFirst: boolean
}

export interface MemoryShortage {
  readonly node: string
  readonly capMiB: number
  readonly consumers: ReadonlyArray<Suspect & { readonly usedMiB: number }>
  readonly suspect: Suspect | undefined
  /** Whether the suspect would be killed first, because it still grows. */
  readonly isVictim: boolean
  /** For the suspect. */
  readonly advice: LimitAdvice | undefined
}

const LARGEST_SHOWN = 3
const PATHS_SHOWN = 3

export const serviceOf = ({ application, service }: ServiceName): string => `${application}/${service}`

export function limitStep(service: ServiceName, advice: LimitAdvice | undefined): Step {
  if (advice === undefined) return STOP_ANOTHER
  const order = advice.needsStopFirst ? ' and deploy.update_config.order: stop-first' : ''
  return step(
    `If ${serviceOf(service)} needs less than ${advice.limitMiB} MiB when it is healthy, give it a mem_limit of at ` +
      `most ${advice.limitMiB}m${order} in the Compose file, and apply the file again.`
  )
}

const STOP_ANOTHER = step('Stop a service that you can do without.')
export const MORE_MEMORY = step("Otherwise add memory or a node, or lower the hypervisor's reservedMiB setting.")

function shortageText({ node, capMiB, consumers, suspect, isVictim }: MemoryShortage): string {
  const largest = [...Map.groupBy(consumers, serviceOf)]
    .map(([name, replicas]) => ({ name, mib: replicas.reduce((sum, { usedMiB }) => sum + usedMiB, 0) }))
    .sort((one, other) => other.mib - one.mib)
    .slice(0, LARGEST_SHOWN)
    .map(({ name, mib }) => `${name} ${formatSize(mib * MIB)}`)
  const growth =
    suspect &&
    `; ${serviceOf(suspect)} has grown by ${formatSize(suspect.grownMiB * MIB)}${isVictim ? ', and is killed first' : ''}`
  return (
    `the services without mem_limit on ${node} use nearly all of their ${formatSize(capMiB * MIB)} of memory ` +
    `(largest: ${largest.join(', ')})${growth ?? ''}`
  )
}

export const nodeProblemTypes = {
  'storage-full': defineProblem({
    about: ['storage'],
    severity: 'warning',
    meaning: 'A storage is at least 95 % full.',
    advice: '[Remove snapshots, images or kept disks](../how-to/disk-space.md#a-node-is-full), or enlarge it.',
    cause: ({ name, node }: { name: string; node: string }) =>
      `storage ${name} on ${node} is at least ${NEARLY_FULL_PERCENT} % full; when it is full, its guests cannot write`,
    remedy: () => [
      step('Remove snapshots, images (', hivemind`image list`, ')'),
      step('or kept disks of volumes (', hivemind`volume disks`, ')'),
      step(
        'and of guests (',
        hivemind`vm disks`,
        ') that you do not need, move a guest away, or make the storage larger.'
      )
    ]
  }),

  'files-kept': defineProblem({
    about: ['app'],
    severity: 'warning',
    afterMs: 0,
    meaning:
      'A removed replica had written data [outside its volumes](compose.md#data-outside-volumes). Its node keeps ' +
      'those files for `keepRemovedDays`.',
    advice: 'Give the service a volume, copy back what you need, and delete the directory.',
    cause: ({ service, paths, replicas, isFull, node, directory, until }: KeptService & { node: string }) =>
      `${service} no longer has what ${replicas === 1 ? 'a removed replica' : `${replicas} removed replicas`} wrote ` +
      `to ${paths.slice(0, PATHS_SHOWN).join(', ')}${paths.length > PATHS_SHOWN ? ' and other paths' : ''}; ${node} ` +
      `keeps those files in ${directory} until ${new Date(until).toISOString().slice(0, 10)}` +
      (isFull ? '; that is its limit, so for each further replica it deletes the smallest folder' : ''),
    remedy: ({ application, service, paths: [path = '/'], node }) => [
      step(`Give ${service} a volume there, or mark the mount as scratch.`),
      step(
        `As root on ${node}, copy back what you need: `,
        hivemind`app cp ${application} FOLDER/. ${`${service}:${path}`}`
      ),
      step('Then delete that directory.')
    ]
  }),

  'directory-unused': defineProblem({
    about: ['node'],
    severity: 'warning',
    adminOnly: true,
    meaning: 'The `directory` setting has changed, but the node still has guests or kept disks in the old directory.',
    advice: 'Drain the node, and discard its kept disks.',
    cause: ({ node, present }: { node: string; present: string }) =>
      `${node} does not use the new "directory" setting yet, because it has guests or kept disks in ${present}`,
    remedy: ({ node }) => [
      step('Move its guests away (', hivemind`node drain ${node}`, '),'),
      step('discard its kept disks (', hivemind`vm disks`, '), restart its agent, and end the drain.'),
      step('Or revert the setting.')
    ]
  }),

  'storage-fails': defineProblem({
    about: ['storage'],
    severity: 'warning',
    meaning:
      'A storage cannot be used, or has hung for two seconds. Only commands for guests on that storage are blocked.',
    advice: 'Mount it, or correct the `storages` setting.',
    cause: ({ name, why }: { name: string; why: string }) => `storage ${name} cannot be used: ${why}`,
    remedy: () => [step('Mount it, or correct the "storages" setting: ', hivemind`role show hypervisor`)]
  }),

  'driver-fails': defineProblem({
    about: ['node'],
    severity: 'warning',
    meaning: "A dependency of the driver for the node's running guests, such as runc, is missing.",
    advice: 'Install it again.',
    cause: ({ node, driver, why }: Fault & { driver: string }) =>
      `${node} could not restart its guests with the driver ${driver}: ${why}`,
    remedy: () => [step('Fix the cause on the node. The node checks again every 30 seconds.')]
  }),

  'memory-pressure': defineProblem({
    about: ['node'],
    severity: 'warning',
    meaning: 'The services without `mem_limit` use more than 85 % of the memory that they share.',
    advice: 'Limit [the service that has grown](../concepts/healing.md#memory-runs-out), or add memory.',
    cause: shortageText,
    remedy: ({ suspect, advice }) => [suspect === undefined ? STOP_ANOTHER : limitStep(suspect, advice), MORE_MEMORY]
  }),

  'shared-memory-fails': defineProblem({
    about: ['node'],
    severity: 'critical',
    meaning: 'The node cannot cap the services without `mem_limit`.',
    advice: 'Let the agent write to the memory controller, or give each service a `mem_limit`.',
    cause: ({ node, why }: Fault) => `${node} cannot cap the memory of its services without mem_limit: ${why}`,
    remedy: () => [
      step('Let the agent write to the memory controller in /sys/fs/cgroup, or give these services a mem_limit.')
    ]
  }),

  'runc-unusable': defineProblem({
    about: ['node'],
    severity: 'warning',
    adminOnly: true,
    meaning: 'The program in the `runc` setting does not work.',
    advice: 'Install it, or correct the setting.',
    cause: ({ node, why }: Fault) => `${node} uses the system runc instead of the one in the "runc" setting: ${why}`,
    remedy: () => [
      step(
        'Install that program on the node, or correct the setting: ',
        hivemind`role update hypervisor --set runc=PATH`
      )
    ]
  })
}
