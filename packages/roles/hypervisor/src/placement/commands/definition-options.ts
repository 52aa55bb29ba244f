/**
 * The options of `hivemind vm define`, and how they become the fields of a `vm` resource. Pure.
 *
 * In this order: options of machines, exposure (aliases, services and ports), sizes and general options, the options
 * that `docker run` has too, and backups and standbys. `vm place`, `vm import` and `volume define` use some of them.
 */
import { backupSchedule, hasDisks, parseStandby, STANDBY_EXPECTED } from '@hivemind/contracts'
import { parseSize, type Tags } from '@hivemind/role'
import * as z from 'zod'
import { type PublishedPort, portText } from '../../shared/exposure.ts'
import { BEST, PROCESSOR_NAMES } from '../../shared/processors.ts'
import { healthCheck, RESTART_POLICIES, type RunFields, runFields } from '../../shared/run-options.ts'
import {
  type Declared,
  type Disk,
  declared,
  type NetworkCard,
  newVm,
  type Vm,
  type VmSettings,
  withChange
} from '../../shared/vm.ts'
import { parseMount } from '../../shared/volume.ts'
import type { Card } from '../addresses.ts'

const machineOptions = {
  processor: z
    .enum([BEST, ...PROCESSOR_NAMES])
    .optional()
    .describe('CPU model of a virtual machine; for a new guest, defaults to the best that all hypervisors support.'),
  firmware: z.enum(['bios', 'uefi']).optional().describe('Firmware of a virtual machine on x86; bios for a new guest.'),
  'data-disk': z
    .array(z.string().max(64))
    .max(15)
    .optional()
    .describe('Add or grow an extra disk of a virtual machine, such as data=100G; data=none removes it.')
}

/**
 * Apply `--data-disk` to the disks after the first one.
 *
 * @param given - such as `data=100G`
 * @param present - the guest, with the driver that it is to have
 */
function dataDisks(given: readonly string[], present: Vm): Disk[] {
  const [root, ...others] = present.disks
  const disks = new Map(others.map(disk => [disk.name, disk]))
  for (const text of given) {
    const [, name, size] = /^([^=]+)=(.+)$/.exec(text) ?? []
    if (name === undefined || size === undefined)
      throw new Error(`--data-disk ${text}: expected NAME=SIZE, such as data=100G`)
    if (name === (root?.name ?? 'root')) throw new Error(`${name} is the first disk; set its size with --disk`)
    if (size !== 'none') {
      if (present.driver === 'container') throw new Error('--data-disk is for virtual machines, not for containers')
      disks.set(name, { name, sizeMiB: parseMiB(size) })
    } else if (disks.delete(name) && hasDisks(present))
      throw new Error(
        `the disk ${name} of ${present.name} may have data, which would be lost when it moves. To remove ` +
          `it, wipe all disks first: hivemind vm deprovision ${present.name}. Nothing was changed`
      )
  }
  return [...disks.values()]
}

const exposureOptions = {
  alias: z
    .array(z.string().max(63))
    .max(16)
    .optional()
    .describe('Additional names in its networks, which several guests can share; "" for none.'),
  service: z
    .array(z.string().max(70))
    .max(8)
    .optional()
    .describe('Services to register the guest under, for routes and DNS: NAME:PORT; "" for none.'),
  publish: z
    .array(z.string().max(40))
    .max(32)
    .optional()
    .describe('Ports to publish on its node: [ADDRESS:]PORT:PORT[/udp]; "" for none.')
}

type Exposure = Pick<VmSettings, 'aliases' | 'services' | 'ports'>

function readExposure({ alias, service, publish }: z.output<z.ZodObject<typeof exposureOptions>>): Exposure {
  const given = (texts?: readonly string[]): string[] | undefined => texts?.filter(text => text !== '')
  return { aliases: given(alias), services: given(service)?.map(parseService), ports: given(publish)?.map(parsePort) }
}

function parseService(text: string): { name: string; port: number } {
  const [, name, port] = /^([^:]+):(\d+)$/.exec(text) ?? []
  if (name === undefined)
    throw new Error(`--service: expected NAME:PORT, such as shop:80; found ${JSON.stringify(text)}`)
  return { name, port: Number(port) }
}

/** Parse a port in the syntax of `docker run --publish`. */
export function parsePort(text: string): PublishedPort {
  const [, address = '0.0.0.0', port, target, protocol] =
    /^(?:(\d+(?:\.\d+){3}):)?(\d+):(\d+)(?:\/(tcp|udp))?$/.exec(text) ?? []
  if (port === undefined)
    throw new Error(`--publish: expected [ADDRESS:]PORT:PORT[/udp], such as 8080:80; found ${JSON.stringify(text)}`)
  return {
    ...(address === '0.0.0.0' ? {} : { address }),
    port: Number(port),
    target: Number(target),
    protocol: protocol === 'udp' ? 'udp' : 'tcp'
  }
}

/** What each option has listed, to tell what a new list removes. */
const exposureLists = ({ aliases = [], services = [], ports = [] }: Exposure): Record<string, string[]> => ({
  alias: aliases,
  service: services.map(({ name }) => name),
  'published port': ports.map(portText)
})

/** Whether a running guest needs no restart for these options. */
export const appliesAtOnce = (options: object): boolean => Object.keys(options).every(name => name in exposureOptions)

const MIB = 1_048_576

function exactMiB(text: string): number {
  try {
    return parseSize(text.trim().replace(/^([\d.]+\s*[kmgt])$/i, '$1iB')) / MIB
  } catch (error) {
    throw new Error(`expected ${(error as Error).message}`)
  }
}

/** Parse `2G`, which means GiB for memory and disks, or any other size. @returns whole MiB; see `roundingNotes` */
export const parseMiB = (text: string): number => Math.ceil(exactMiB(text))

/** What to tell the user about the sizes that `parseMiB` has rounded. */
export const roundingNotes = (sizes: ReadonlyArray<string | undefined>): string[] =>
  sizes.flatMap(text =>
    text === undefined || Number.isInteger(exactMiB(text)) ? [] : [`${text} is rounded up to ${parseMiB(text)} MiB`]
  )

const size = (about: string) => z.string().max(32).optional().describe(about)
const word = z.string().min(1).max(63)

export const definitionOptions = {
  image: word.optional().describe('Image for its first disk: hivemind image list.'),
  cpus: z.int().min(1).max(1_024).optional().describe('Number of CPUs; 1 for a new guest.'),
  memory: size('Memory, such as 2G; 512M for a new guest.'),
  ...machineOptions,
  disk: size('Size of its first disk, such as 20G; by default the image size, or unlimited for a container.'),
  volume: z
    .array(z.string().max(400))
    .max(16)
    .optional()
    .describe('Volumes of a container, as NAME:PATH or NAME:PATH:ro. They replace the existing ones; "" for none.'),
  network: z
    .array(z.string().min(1).max(80))
    .max(8)
    .optional()
    .describe('Networks to connect to; use NETWORK:ADDRESS to choose the address.'),
  ...exposureOptions,
  'user-data': z.string().max(12_000).optional().describe('File with cloud-init user data.'),
  command: z
    .array(z.string().max(4_096))
    .max(256)
    .optional()
    .describe("Program and arguments of a container, as JSON, overriding the image's command."),
  environment: z
    .array(z.string().max(4_224))
    .max(256)
    .optional()
    .describe('Environment variable for a container; repeatable. Replaces all existing variables.'),
  driver: word.optional().describe('Driver that runs the guest; qemu for a new guest.'),
  storage: word.optional().describe('Storage for its disks; local for a new guest.'),
  tags: z
    .array(z.string().max(200))
    .max(64)
    .optional()
    .describe('Tags, such as service=web. Guests with the same tag are spread over nodes.'),
  hint: word.optional().describe('Preferred node, used if the guest fits there.'),
  'node-tags': z.string().max(500).optional().describe('Use only nodes with these tags, such as zone=ams.'),
  'when-lost': z
    .enum(['wait', 'restart'])
    .optional()
    .describe("Action when the guest's node is lost; restart needs shared storage.")
}
/** How the command line treats commas and repetitions in these options. */
export const definitionOptionStyles = { environment: { split: false }, 'node-tags': { join: ',' } } as const

export type DefinitionOptions = z.output<z.ZodObject<typeof definitionOptions>>

/** @returns undefined if none are given */
export const tagsOf = ({ tags }: DefinitionOptions): Tags | undefined => tags && pairsOf(tags)

const pairsOf = (texts: readonly string[]): Readonly<Record<string, string>> =>
  Object.fromEntries(
    texts.map(text => {
      const [key = '', ...value] = text.split('=')
      return [key, value.join('=')]
    })
  )

/**
 * The fields that the options change.
 *
 * @param present - the guest; null for a new one
 */
export function readOptions(options: DefinitionOptions, present: Vm | null): Partial<VmSettings> {
  const {
    image,
    cpus,
    memory,
    disk,
    network,
    command,
    environment,
    driver,
    storage,
    hint,
    'user-data': userData,
    'when-lost': whenLost,
    'node-tags': nodeTags
  } = options
  const vm = withChange(present ?? newVm(''), driver === undefined ? {} : { driver })
  const [root = { name: 'root', sizeMiB: 0 }] = vm.disks
  const all = {
    processor: options.processor,
    firmware: options.firmware,
    image,
    cpus,
    command,
    driver,
    storage,
    hint,
    userData,
    whenLost,
    nodeTags,
    ...readExposure(options),
    environment: environment && pairsOf(environment),
    volumes: options.volume?.filter(text => text !== '').map(parseMount),
    memoryMiB: memory === undefined ? undefined : parseMiB(memory),
    disks:
      disk === undefined && options['data-disk'] === undefined
        ? undefined
        : [
            disk === undefined ? root : { ...root, sizeMiB: parseMiB(disk) },
            ...dataDisks(options['data-disk'] ?? [], vm)
          ],
    networks: network?.map(text => readCard(text, vm.networks))
  }
  return withValues(all) as Partial<VmSettings>
}

/** Parse `NETWORK[:ADDRESS]`. If the guest is in that network already, it keeps its MAC, and by default its address. */
function readCard(text: string, present: readonly NetworkCard[]): Card {
  const [network = '', given = ''] = text.split(/:(.*)/)
  const { address = '', mac = '' } = present.find(card => card.network === network) ?? {}
  const wanted = given || address
  return { network, ...(wanted === '' ? {} : { address: wanted }), ...(mac === '' ? {} : { mac }) }
}

/** What a guest loses, because an option replaces its whole list. */
export function describeRemoved(before: Vm, after: Vm): string[] {
  const lists = ({ environment, tags, networks, volumes = [], ...others }: Declared) =>
    Object.entries({
      'environment variable': Object.keys(environment),
      tag: Object.keys(tags),
      'mount of the volume': volumes.map(({ name }) => name),
      network: networks.map(({ network }) => network),
      ...exposureLists(others)
    })
  const kept = new Map(lists(declared(after)))
  return lists(declared(before)).flatMap(([what, names]) =>
    names.filter(name => kept.get(what)?.includes(name) !== true).map(name => `removed the ${what} ${name}`)
  )
}

/** The field that `--unset` removes for each of its words. */
const UNSET_FIELDS = {
  entrypoint: 'entrypoint',
  user: 'runAs',
  workdir: 'workdir',
  'stop-signal': 'stopSignal',
  'stop-timeout': 'stopSeconds',
  restart: 'restartPolicy',
  health: 'healthCheck',
  'shm-size': 'shmMiB'
} as const satisfies Record<string, keyof RunFields>

const { intervalSeconds, timeoutSeconds, retries, startSeconds } = healthCheck.shape

export const runOptions = {
  entrypoint: runFields.entrypoint.describe(
    "Program to run in a container, or a JSON array of program and arguments. Overrides the image's entry " +
      'point and command.'
  ),
  user: runFields.runAs.describe("USER or USER:GROUP to run a container as, overriding the image's user."),
  workdir: runFields.workdir.describe("Working directory of a container, overriding the image's default."),
  stopSignal: runFields.stopSignal.describe("Signal that shuts a container down, overriding the image's stop signal."),
  stopTimeoutSeconds: runFields.stopSeconds,
  restart: z.enum(RESTART_POLICIES).optional().describe('Restart policy of a container; on-failure for a new guest.'),
  healthCommand: z
    .string()
    .trim()
    .min(1)
    .max(4_096)
    .optional()
    .describe(
      'Health check of a container: a shell command, JSON with a program and its arguments, or ' +
        "none. Defaults to the image's check."
    ),
  healthIntervalSeconds: intervalSeconds.describe('Time between health checks; by default as in the image, or 30s.'),
  healthTimeoutSeconds: timeoutSeconds.describe('Time limit of a health check; by default as in the image, or 30s.'),
  healthRetries: retries.describe(
    'Consecutive failed checks before the container is unhealthy; by default as in the image, or 3.'
  ),
  healthStartPeriodSeconds: startSeconds.describe(
    'Grace period after a start, during which failed checks do not count.'
  ),
  shmSize: z.string().max(32).optional().describe("Size of a container's /dev/shm, such as 1G; 64M for a new guest."),
  unset: z
    .array(z.enum(Object.keys(UNSET_FIELDS) as [keyof typeof UNSET_FIELDS]))
    .max(8)
    .optional()
    .describe(`Reset these options to their defaults: ${Object.keys(UNSET_FIELDS).join(', ')}.`)
}
export type RunOptions = z.output<z.ZodObject<typeof runOptions>>

/** Only admins may set these fields, because they choose what runs in a container, or with which rights. */
export const ADMIN_FIELDS: ReadonlyArray<keyof RunFields> = ['entrypoint', 'runAs', 'workdir', 'healthCheck']

export const needsAdmin = (options: RunOptions): boolean =>
  Object.keys(options).some(name => /^(entrypoint|user|workdir|health.*)$/.test(name)) ||
  (options.unset ?? []).some(word => ADMIN_FIELDS.includes(UNSET_FIELDS[word]))

const withValues = (fields: object): object =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined))

/** @returns the definition with these options */
export function withRunOptions(
  definition: Readonly<Record<string, unknown>>,
  options: RunOptions
): Readonly<Record<string, unknown>> {
  const { entrypoint, user, workdir, stopSignal, stopTimeoutSeconds, restart, healthCommand, shmSize } = options
  const unset: readonly string[] = (options.unset ?? []).map(word => UNSET_FIELDS[word])
  const kept = Object.fromEntries(Object.entries(definition).filter(([name]) => !unset.includes(name)))
  const check = withValues({
    command: healthCommand === undefined ? undefined : readHealthCommand(healthCommand),
    retries: options.healthRetries,
    intervalSeconds: options.healthIntervalSeconds,
    timeoutSeconds: options.healthTimeoutSeconds,
    startSeconds: options.healthStartPeriodSeconds
  })
  return {
    ...kept,
    ...withValues({
      entrypoint,
      runAs: user,
      workdir,
      stopSignal,
      stopSeconds: stopTimeoutSeconds,
      restartPolicy: restart,
      shmMiB: shmSize === undefined ? undefined : parseMiB(shmSize),
      healthCheck: Object.keys(check).length === 0 ? undefined : { ...(kept['healthCheck'] as object), ...check }
    })
  }
}

/** A line for the shell may begin with a bracket, too: `[ -e /ready ]`. */
function readHealthCommand(text: string): unknown {
  if (text.toLowerCase() === 'none') return []
  if (!/^\[("|\s+"[^"]*",)/.test(text)) return ['/bin/sh', '-c', text]
  try {
    return JSON.parse(text)
  } catch {
    throw new Error('--health-command: expected JSON such as ["curl", "-f", "http://localhost/"]. Nothing was changed')
  }
}

const NONE = 'none'

export const backupOption = z
  .string()
  .max(32)
  .refine(
    text => text === NONE || backupSchedule.safeParse(text).success,
    'expected hourly, daily, weekly, an interval from 1m to 31d, or none'
  )
  .optional()
  .describe('Backup schedule: hourly, daily, weekly, an interval such as 15m, or none.')

export function withBackup<Definition extends Readonly<Record<string, unknown>>>(
  definition: Definition,
  backup: string | undefined
): Omit<Definition, 'backup'> {
  const { backup: _before, ...others } = definition
  return backup === undefined ? definition : backup === NONE ? others : { ...others, backup }
}

export const standbyOption = z
  .string()
  .max(32)
  .refine(text => text === NONE || parseStandby(text) !== undefined, `${STANDBY_EXPECTED}, or none`)
  .optional()
  .describe('How often to replicate the volume to another node: an interval such as 1m, or none.')

export function withStandby(
  definition: Readonly<Record<string, unknown>>,
  standby: string | undefined
): Readonly<Record<string, unknown>> {
  if (standby === undefined) return definition
  const { standbySeconds: _before, ...others } = definition
  return standby === NONE ? others : { ...others, standbySeconds: parseStandby(standby) }
}
