/**
 * What runc is told about a container, with the limits of `docker run`. Pure.
 * See https://github.com/opencontainers/runtime-spec
 *
 * If neither the guest nor its image names a command, the container runs `/sbin/init` or `/bin/sh`. One with systemd
 * gets CAP_SYS_BOOT only if its system calls are filtered.
 */
import type { ReplicaFields } from '@hivemind/contracts'
import type { RunFields } from '../../../shared/run-options.ts'
import type { Vm } from '../../../shared/vm.ts'
import type { BindMount } from '../../volumes/container-mounts.ts'
import type { GuestLink } from '../driver.ts'
import type { ImageConfig } from './images/image-config.ts'
import { NO_RIGHTS, type Rights } from './replicas/rights.ts'
import { seccompProfile } from './system-calls.ts'
import { isInit, LIMIT_FILES, SYSTEMD_MOUNTS, systemdGroupMount } from './systemd.ts'
import type { Ids } from './users.ts'

export interface ContainerInput {
  readonly vm: Pick<Vm, 'name' | 'cpus' | 'memoryMiB' | 'command' | 'environment' | 'replica'> & RunFields
  readonly image: ImageConfig
  readonly ids: Ids
  /** What runs if neither the guest nor the image says it. */
  readonly init: string
  /** Path of its files. */
  readonly files: string
  /** Directory with the files of `networkFiles`. */
  readonly etc: string
  /** Whether its changes may only take so much of the disk. */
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
  /** Of this node, as in `process.arch`; null if runc was built without seccomp. */
  readonly seccomp: string | null
}

const ENVIRONMENT = ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', 'TERM=xterm']
const CAPABILITIES = [
  'CHOWN', 'DAC_OVERRIDE', 'FSETID', 'FOWNER', 'MKNOD', 'NET_RAW', 'SETGID', 'SETUID', 'SETFCAP', 'SETPCAP',
  'NET_BIND_SERVICE', 'SYS_CHROOT', 'KILL', 'AUDIT_WRITE'
]
/** Processes and threads. One container must not take all of the node. */
const PROCESSES_MAX = 16_384
const CPU_PERIOD_US = 100_000
const SHM_MIB = 64

export function commandOf ({ vm, image, init }: Pick<ContainerInput, 'vm' | 'image' | 'init'>): readonly string[] {
  // The command of an image consists of arguments for its own entry point.
  const usesOwn = vm.command.length > 0 || vm.entrypoint !== undefined
  const command = [...vm.entrypoint ?? image.entrypoint, ...usesOwn ? vm.command : image.command]
  return command.length > 0 ? command : [init]
}

export const runtimeConfig = (input: ContainerInput): object => ({
  ociVersion: '1.0.2',
  process: processOf(input),
  root: { path: input.files, ...input.vm.replica?.readOnly === true && { readonly: true } },
  hostname: input.vm.replica?.hostname ?? hostNameOf(input.vm.name),
  // A later one hides what is below it: a volume can be in /run, and no link of an image puts one over /proc.
  mounts: [...input.systemdGroup === undefined ? [] : SYSTEMD_MOUNTS, ...chosenMounts(input), ...mountsOf(input)],
  linux: linuxOf(input)
})

const MASKED = [
  '/proc/acpi', '/proc/asound', '/proc/interrupts', '/proc/kcore', '/proc/keys', '/proc/latency_stats',
  '/proc/sched_debug', '/proc/scsi', '/proc/timer_list', '/proc/timer_stats', '/sys/devices/virtual/powercap',
  '/sys/firmware'
]
const READ_ONLY = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger']

function linuxOf ({ vm, cgroup, seccomp, systemdGroup, rights = NO_RIGHTS }: ContainerInput): object {
  const { isPrivileged, added, devices } = rights
  const allowed = devices.map(({ type, major, minor }) => ({ allow: true, type, major, minor, access: 'rwm' }))
  return {
    cgroupsPath: cgroup,
    namespaces: ['pid', 'network', 'ipc', 'uts', 'mount', 'cgroup'].map(type => ({ type })),
    ...devices.length > 0 && { devices },
    resources: {
      devices: [{ allow: isPrivileged, access: 'rwm' }, ...isPrivileged ? [] : allowed],
      memory: { limit: vm.memoryMiB * 1_048_576 },
      ...vm.replica?.hasCpuLimit !== false && { cpu: { quota: vm.cpus * CPU_PERIOD_US, period: CPU_PERIOD_US } },
      pids: { limit: PROCESSES_MAX }
    },
    // Programs that do not run as root may use all ports, and ping.
    sysctl: { 'net.ipv4.ip_unprivileged_port_start': '0', 'net.ipv4.ping_group_range': '0 2147483647' },
    ...seccomp === null || added.includes('SYS_ADMIN') ? {} : { seccomp: seccompProfile(seccomp, added) },
    maskedPaths: isPrivileged ? [] : MASKED,
    readonlyPaths: isPrivileged ? [] : [...READ_ONLY, ...systemdGroup === undefined ? [] : LIMIT_FILES]
  }
}

function capabilitiesOf ({ vm, seccomp, rights: { added } = NO_RIGHTS }: ContainerInput, program = ''): string[] {
  // In a container, reboot(2) only ends its first process. But without the filter, it could load a kernel for the node.
  const usual = [...CAPABILITIES, ...isInit(program) && seccomp !== null ? ['SYS_BOOT'] : []]
  const dropped = vm.replica?.capDrop ?? []
  const kept = dropped.includes('ALL') ? [] : usual.filter(name => !dropped.includes(name))
  return [...new Set([...kept, ...added])].map(name => `CAP_${name}`)
}

function processOf (input: ContainerInput): object {
  const { vm, image, ids, filesMax } = input
  const args = commandOf(input)
  const granted = capabilitiesOf(input, args[0])
  const system = input.systemdGroup === undefined ? [] : ['container=hivemind']
  const effective = ids.uid === 0 ? granted : []
  return {
    terminal: true, consoleSize: { height: 24, width: 80 },
    user: ids, args, cwd: vm.workdir ?? (image.directory || '/'), noNewPrivileges: true, oomScoreAdj: 0,
    env: mergeEnvironment([...ENVIRONMENT, ...system, ...image.environment], vm.environment),
    capabilities: { bounding: granted, permitted: effective, effective, inheritable: [], ambient: [] },
    rlimits: [{ type: 'RLIMIT_NOFILE', soft: Math.min(1_024, filesMax), hard: filesMax }]
  }
}

/** Each name once: programs would use the first one. */
function mergeEnvironment (lines: readonly string[], own: Vm['environment']): readonly string[] {
  const values = new Map(lines.map(line => [line.split('=', 1)[0] ?? '', line]))
  for (const [name, value] of Object.entries(own)) values.set(name, `${name}=${value}`)
  return [...values.values()]
}

const bindOf = ({ source, path, readOnly }: BindMount, options: readonly string[]) =>
  ({ destination: path, type: 'bind', source, options: [...options, readOnly ? 'ro' : 'rw'] })

/** Those that its definition asks for, outer paths before inner ones. A tmpfs counts as its memory. */
const chosenMounts = ({ vm, binds = [], rights = NO_RIGHTS }: ContainerInput): readonly object[] =>
  [
    ...binds.map(bind => bindOf(bind, ['bind', 'rprivate', 'nodev'])),
    ...rights.hostPaths.map(bind => bindOf(bind, ['rbind', 'rprivate'])),
    ...(vm.replica?.tmpfs ?? []).map(({ path, sizeMiB = vm.memoryMiB }) => ({
      destination: path,
      type: 'tmpfs',
      source: 'tmpfs',
      options: ['nosuid', 'nodev', 'mode=1777', `size=${sizeMiB}m`]
    }))
  ].sort((one, other) => one.destination.length - other.destination.length)

function mountsOf ({ vm, etc, systemdGroup, hasDiskLimit, rights }: ContainerInput): readonly object[] {
  const access = rights?.isPrivileged === true ? 'rw' : 'ro'
  const shmSize = `size=${vm.shmMiB ?? SHM_MIB}m`
  const safe = ['nosuid', 'noexec', 'nodev']
  // These files are on the disk of the node, where no limit counts them.
  const etcOptions = ['bind', 'rprivate', hasDiskLimit === true ? 'ro' : 'rw']
  return [
    { destination: '/proc', type: 'proc', source: 'proc', options: safe },
    { destination: '/dev', type: 'tmpfs', source: 'tmpfs', options: ['nosuid', 'strictatime', 'mode=755', 'size=64m'] },
    {
      destination: '/dev/pts', type: 'devpts', source: 'devpts',
      options: ['nosuid', 'noexec', 'newinstance', 'ptmxmode=0666', 'mode=0620', 'gid=5']
    },
    { destination: '/dev/shm', type: 'tmpfs', source: 'shm', options: [...safe, 'mode=1777', shmSize] },
    { destination: '/dev/mqueue', type: 'mqueue', source: 'mqueue', options: safe },
    { destination: '/sys', type: 'sysfs', source: 'sysfs', options: [...safe, access] },
    systemdGroup === undefined
      ? { destination: '/sys/fs/cgroup', type: 'cgroup', source: 'cgroup', options: [...safe, 'relatime', access] }
      : systemdGroupMount(systemdGroup),
    ...['hosts', 'hostname', 'resolv.conf'].map(name => (
      { destination: `/etc/${name}`, type: 'bind', source: `${etc}/${name}`, options: etcOptions }
    ))
  ]
}

/** Names of guests may contain what host names cannot. */
export const hostNameOf = (name: string): string =>
  name.replace(/[^A-Za-z0-9-]+/g, '-').replace(/^-+/, '').slice(0, 63).replace(/-+$/, '') || 'container'

/** Files in /etc that depend on the network. */
export function networkFiles (
  name: string, links: ReadonlyArray<Pick<GuestLink, 'address' | 'nameServers'>>,
  { hostname, extraHosts = [] }: Pick<ReplicaFields, 'hostname' | 'extraHosts'> = {}
): Readonly<Record<string, string>> {
  const host = hostname ?? hostNameOf(name)
  const extra = extraHosts.map(({ name, address }) => `${address} ${name}`)
  const local = ['127.0.0.1 localhost', '::1 localhost ip6-localhost ip6-loopback']
  const servers = new Set(links.flatMap(({ nameServers }) => nameServers))
  return {
    hostname: `${host}\n`,
    hosts: [...local, ...links.map(({ address }) => `${address} ${host}`), ...extra, ''].join('\n'),
    'resolv.conf': [...servers].map(server => `nameserver ${server}\n`).join('')
  }
}
