/**
 * What runc is told about a container, with the limits of `docker run`. Pure.
 * See https://github.com/opencontainers/runtime-spec
 *
 * If neither the guest nor its image names a command, the container runs `/sbin/init` or `/bin/sh`. One with systemd
 * gets CAP_SYS_BOOT only if its system calls are filtered.
 */
import { hasMemoryLimit, PIDS_DEFAULT, UNLIMITED } from '@hivemind/contracts'
import type { RunFields } from '../../../../shared/run-options.ts'
import type { Declared } from '../../../../shared/vm.ts'
import type { ImageConfig } from '../../../images/formats/image-config.ts'
import type { Namespace } from '../network/namespace.ts'
import type { BindMount, Mount } from '../paths.ts'
import { NO_RIGHTS, type Rights } from './rights.ts'
import { seccompProfile } from './system-calls.ts'
import { isInit, LIMIT_FILES, SYSTEMD_MOUNTS, systemdGroupMount } from './systemd.ts'
import type { Ids } from './users.ts'

export interface IdleProcess {
  readonly files: BindMount
  readonly args: readonly string[]
}

export interface ContainerInput {
  readonly vm: Pick<Declared, 'cpus' | 'memoryMiB' | 'command' | 'environment' | 'replica'> & RunFields
  readonly image: ImageConfig
  readonly ids: Ids
  /** What runs if neither the guest nor the image says it. */
  readonly init: string
  /** The path of the container's root directory. */
  readonly files: string
  /** Directory with the files of `networkFiles`. */
  readonly etc: string
  readonly hostname: string
  readonly network: Namespace
  /** Path of tini on the node, if that is to be the first process. */
  readonly tini?: string | undefined
  /** The first process of a container whose program is started later, for a client. */
  readonly idle?: IdleProcess | undefined
  /** Whether the size of the container's changes is limited. */
  readonly hasDiskLimit?: boolean
  /** Its volumes, and the files of its project and its secret. */
  readonly binds?: readonly BindMount[]
  readonly rights?: Rights
  /** Its control group, as an absolute path in each hierarchy. */
  readonly cgroup: string
  /** Directory of that group, if the container runs systemd. */
  readonly systemdGroup?: string | undefined
  /** Open files that the node allows. */
  readonly filesMax: number
  /** The architecture for the seccomp filter, as in `process.arch`; null for no filter. */
  readonly seccomp: string | null
  /** The name of a loaded AppArmor profile. */
  readonly profile?: string | undefined
}

const PATH = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
export const TERM = 'TERM=xterm'
const DOCKER_INIT = '/sbin/docker-init'
const CAPABILITIES = [
  'CHOWN',
  'DAC_OVERRIDE',
  'FSETID',
  'FOWNER',
  'MKNOD',
  'NET_RAW',
  'SETGID',
  'SETUID',
  'SETFCAP',
  'SETPCAP',
  'NET_BIND_SERVICE',
  'SYS_CHROOT',
  'KILL',
  'AUDIT_WRITE'
]
/** Programs that do not run as root may use all ports, and ping. */
const NETWORK_SYSCTLS = { 'net.ipv4.ip_unprivileged_port_start': '0', 'net.ipv4.ping_group_range': '0 2147483647' }
const DOCKER_OPEN_FILES = 1_048_576
const RLIM_INFINITY = 2n ** 64n - 1n
const CPU_PERIOD_US = 100_000
const SHM_MIB = 64

export function commandOf({ vm, image, init }: Pick<ContainerInput, 'vm' | 'image' | 'init'>): readonly string[] {
  // The command of an image consists of arguments for its own entry point.
  const usesOwn = vm.command.length > 0 || vm.entrypoint !== undefined
  const command = [...(vm.entrypoint ?? image.entrypoint), ...(usesOwn ? vm.command : image.command)]
  return command.length > 0 ? command : [init]
}

/** The name of a replica's program as viewers see it, if variables go into that name. Errors must not show more. */
export function maskedProgramOf({
  replica,
  entrypoint = [],
  command
}: Pick<Declared, 'replica' | 'entrypoint' | 'command'>): string | undefined {
  const [program] = [...entrypoint, ...command]
  return replica !== undefined && program?.includes('${') ? program : undefined
}

export const hasTerminal = ({ replica }: Pick<Declared, 'replica'>): boolean =>
  replica?.runtime === undefined || replica.runtime.tty === true

/** The JSON of a configuration, or of a part. JavaScript rounds RLIM_INFINITY up to a number that runc refuses. */
export const configText = (config: object): string =>
  JSON.stringify(config).replace(new RegExp(`(?<="(?:soft|hard)":)${Number(RLIM_INFINITY)}`, 'g'), `${RLIM_INFINITY}`)

interface RuntimeConfig {
  readonly mounts: readonly Mount[]
  readonly [property: string]: unknown
}

export const runtimeConfig = (input: ContainerInput): RuntimeConfig => ({
  ociVersion: '1.0.2',
  ...processesOf(input),
  root: { path: input.files, ...(input.vm.replica?.readOnly === true && { readonly: true }) },
  hostname: input.hostname,
  // A later mount hides earlier ones. In this order a volume can be in /run, and no link of an image can put a volume
  // over /proc.
  mounts: [...(input.systemdGroup === undefined ? [] : SYSTEMD_MOUNTS), ...chosenMounts(input), ...mountsOf(input)],
  linux: linuxOf(input)
})

const MASKED = [
  '/proc/acpi',
  '/proc/asound',
  '/proc/interrupts',
  '/proc/kcore',
  '/proc/keys',
  '/proc/latency_stats',
  '/proc/sched_debug',
  '/proc/scsi',
  '/proc/timer_list',
  '/proc/timer_stats',
  '/sys/devices/virtual/powercap',
  '/sys/firmware'
]
const READ_ONLY = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger']

function networkNamespaces(network: Namespace): readonly object[] {
  if (network.type === 'joined') return [{ type: 'network', path: `/proc/${network.owner.pid}/ns/net` }]
  return network.type === 'own' ? [{ type: 'network' }] : []
}

function linuxOf({ vm, cgroup, network, seccomp, systemdGroup, rights = NO_RIGHTS }: ContainerInput): object {
  const { isPrivileged, added, devices } = rights
  const { cpuLimit = vm.cpus, pidsLimit = PIDS_DEFAULT, sysctls } = vm.replica?.runtime ?? {}
  const cpu = { quota: Math.round(cpuLimit * CPU_PERIOD_US), period: CPU_PERIOD_US }
  const allowed = devices.map(({ type, major, minor }) => ({ allow: true, type, major, minor, access: 'rwm' }))
  return {
    cgroupsPath: cgroup,
    namespaces: [...['pid', 'ipc', 'uts', 'mount', 'cgroup'].map(type => ({ type })), ...networkNamespaces(network)],
    ...(devices.length > 0 && { devices }),
    resources: {
      devices: [{ allow: isPrivileged, access: 'rwm' }, ...(isPrivileged ? [] : allowed)],
      ...(hasMemoryLimit(vm.replica) && { memory: { limit: vm.memoryMiB * 1_048_576 } }),
      ...(vm.replica?.hasCpuLimit !== false && { cpu }),
      pids: { limit: pidsLimit }
    },
    sysctl: { ...(network.type === 'own' && NETWORK_SYSCTLS), ...sysctls },
    ...(seccomp === null || added.includes('SYS_ADMIN') ? {} : { seccomp: seccompProfile(seccomp, added) }),
    maskedPaths: isPrivileged ? [] : MASKED,
    readonlyPaths: isPrivileged ? [] : [...READ_ONLY, ...(systemdGroup === undefined ? [] : LIMIT_FILES)]
  }
}

function capabilitiesOf({ vm, seccomp, rights: { added } = NO_RIGHTS }: ContainerInput, program = ''): string[] {
  // In a container, reboot(2) only ends its first process. But without the filter, it could load a kernel for the node.
  const usual = [...CAPABILITIES, ...(isInit(program) && seccomp !== null ? ['SYS_BOOT'] : [])]
  const dropped = vm.replica?.capDrop ?? []
  const kept = dropped.includes('ALL') ? [] : usual.filter(name => !dropped.includes(name))
  return [...new Set([...kept, ...added])].map(name => `CAP_${name}`)
}

/** runc ignores the property `clientProcess`. Variables such as LD_PRELOAD are not meant for the idle process. */
function processesOf(input: ContainerInput): object {
  const main = processOf(input)
  if (input.idle === undefined) return { process: main }
  return { process: { ...main, args: input.idle.args, env: [] }, clientProcess: main }
}

function processOf(input: ContainerInput): object {
  const { vm, image, ids, hostname, tini } = input
  const runtime = vm.replica?.runtime
  const terminal = hasTerminal(vm)
  const args = commandOf(input)
  const granted = capabilitiesOf(input, args[0])
  const system = input.systemdGroup === undefined ? [] : ['container=hivemind']
  const defaults = [PATH, ...(runtime === undefined ? [] : [`HOSTNAME=${hostname}`]), ...(terminal ? [TERM] : [])]
  const effective = ids.uid === 0 ? granted : []
  return {
    terminal,
    ...(terminal && { consoleSize: { height: 24, width: 80 } }),
    args: tini === undefined ? args : [DOCKER_INIT, '--', ...args],
    user: ids,
    cwd: vm.workdir ?? (image.directory || '/'),
    oomScoreAdj: vm.replica?.isTransient === true ? 1_000 : 0,
    noNewPrivileges: runtime === undefined || runtime.noNewPrivileges === true,
    ...(input.profile !== undefined && { apparmorProfile: input.profile }),
    env: mergeEnvironment([...defaults, ...system, ...image.environment], vm.environment),
    capabilities: { bounding: granted, permitted: effective, effective, inheritable: [], ambient: [] },
    rlimits: rlimitsOf(input)
  }
}

function rlimitsOf({ vm: { replica }, filesMax }: ContainerInput): readonly object[] {
  const files = Math.min(DOCKER_OPEN_FILES, filesMax)
  const limits =
    replica?.runtime === undefined
      ? { nofile: { soft: Math.min(1_024, filesMax), hard: filesMax } }
      : { nofile: { soft: files, hard: files }, ...replica.runtime.ulimits }
  return Object.entries(limits).map(([name, limit]) => {
    const most = name === 'nofile' ? filesMax : Number(RLIM_INFINITY) // Linux always limits open files.
    const [soft, hard] = [limit.soft, limit.hard].map(value => (value === UNLIMITED ? most : value))
    return { type: `RLIMIT_${name.toUpperCase()}`, soft, hard }
  })
}

/** Each variable appears once, because programs would use the first of two values. */
function mergeEnvironment(lines: readonly string[], own: Declared['environment']): readonly string[] {
  const values = new Map(lines.map(line => [line.split('=', 1)[0] ?? '', line]))
  for (const [name, value] of Object.entries(own)) values.set(name, `${name}=${value}`)
  return [...values.values()]
}

const bindOf = ({ source, path, readOnly }: BindMount, options: readonly string[]): Mount => ({
  destination: path,
  type: 'bind',
  source,
  options: [...options, readOnly ? 'ro' : 'rw']
})

/** A tmpfs counts as memory of the container. Of two options that contradict each other, the later one holds. */
function tmpfsMounts({ replica, memoryMiB }: ContainerInput['vm']): readonly Mount[] {
  const { tmpfs = [], runtime } = replica ?? {}
  return tmpfs.map(({ path, sizeMiB = hasMemoryLimit(replica) ? memoryMiB : undefined }) => ({
    destination: path,
    type: 'tmpfs',
    source: 'tmpfs',
    options: [
      'nosuid',
      'nodev',
      'mode=1777',
      ...(sizeMiB === undefined ? [] : [`size=${sizeMiB}m`]),
      ...(runtime === undefined ? [] : ['noexec', ...(runtime.tmpfsOptions?.[path] ?? [])])
    ]
  }))
}

/** The mounts that the definition asks for, outer paths before inner ones. */
const chosenMounts = ({ vm, binds = [], rights = NO_RIGHTS }: ContainerInput): readonly Mount[] =>
  [
    ...binds.map(bind => bindOf(bind, ['bind', 'rprivate', 'nodev'])),
    ...rights.hostPaths.map(bind => bindOf(bind, ['rbind', 'rprivate'])),
    ...tmpfsMounts(vm)
  ].sort((one, other) => one.destination.length - other.destination.length)

function mountsOf({ vm, etc, tini, idle, systemdGroup, hasDiskLimit, rights }: ContainerInput): readonly Mount[] {
  const access = rights?.isPrivileged === true ? 'rw' : 'ro'
  const shmSize = `size=${vm.shmMiB ?? SHM_MIB}m`
  const safe = ['nosuid', 'noexec', 'nodev']
  // Without `runtime`, these files are on the disk of the node, where no limit counts them.
  const isEtcReadOnly = vm.replica?.runtime === undefined ? hasDiskLimit : vm.replica.readOnly
  const etcOptions = ['bind', 'rprivate', isEtcReadOnly === true ? 'ro' : 'rw']
  return [
    ...(tini === undefined ? [] : [bindOf({ source: tini, path: DOCKER_INIT, readOnly: true }, ['bind', 'rprivate'])]),
    { destination: '/proc', type: 'proc', source: 'proc', options: safe },
    { destination: '/dev', type: 'tmpfs', source: 'tmpfs', options: ['nosuid', 'strictatime', 'mode=755', 'size=64m'] },
    {
      destination: '/dev/pts',
      type: 'devpts',
      source: 'devpts',
      options: ['nosuid', 'noexec', 'newinstance', 'ptmxmode=0666', 'mode=0620', 'gid=5']
    },
    { destination: '/dev/shm', type: 'tmpfs', source: 'shm', options: [...safe, 'mode=1777', shmSize] },
    { destination: '/dev/mqueue', type: 'mqueue', source: 'mqueue', options: safe },
    ...(idle === undefined ? [] : [bindOf(idle.files, ['bind', 'rprivate', 'nosuid', 'nodev'])]),
    { destination: '/sys', type: 'sysfs', source: 'sysfs', options: [...safe, access] },
    systemdGroup === undefined
      ? { destination: '/sys/fs/cgroup', type: 'cgroup', source: 'cgroup', options: [...safe, 'relatime', access] }
      : systemdGroupMount(systemdGroup),
    ...['hosts', 'hostname', 'resolv.conf'].map(name => ({
      destination: `/etc/${name}`,
      type: 'bind',
      source: `${etc}/${name}`,
      options: etcOptions
    }))
  ]
}
