/**
 * The options of a service that runs as under Docker. A revision or replica without them, such as one of release 0.1.2,
 * keeps the behaviour of `vm define` and fixed default sizes, so that an upgrade changes nothing that runs. Pure.
 */
import { NAMES } from '@hivemind/base'
import * as z from 'zod'

/** The capability of hypervisors that know these options. The log lists it once `upgrade finish` has run. */
export const RUNTIME_OPTIONS = 'hypervisor.runtime-options/1'

/** The capability of hypervisors that know `appArmor` of a service, and the option `noAppArmor`. */
export const APPARMOR = 'hypervisor.apparmor/1'

/** Processes and threads of a container without `pidsLimit`. */
export const PIDS_DEFAULT = 16_384
export const UNLIMITED = -1

export const ULIMITS = [
  'core',
  'cpu',
  'data',
  'fsize',
  'locks',
  'memlock',
  'msgqueue',
  'nice',
  'nofile',
  'nproc',
  'rss',
  'rtprio',
  'rttime',
  'sigpending',
  'stack'
] as const
/** These limits need an admin, because they let a container take processor time or memory from other programs. */
const ADMIN_ULIMITS = ['memlock', 'nice', 'rtprio'] as const

/** Settings of a container's own network and IPC namespaces, which change nothing for its node. */
const SAFE_SYSCTLS: readonly RegExp[] = [
  /^kernel\.(shm(all|max|mni|_rmid_forced)|msg(max|mnb|mni)|sem)$/,
  /^fs\.mqueue\.(msg_max|msgsize_max|queues_max)$/,
  /^net\.core\.somaxconn$/,
  /^net\.ipv4\.(ip_(forward|local_port_range|local_reserved_ports|unprivileged_port_start)|ping_group_range)$/,
  /^net\.ipv4\.tcp_(syncookies|keepalive_(time|intvl|probes)|fin_timeout|tw_reuse|max_syn_backlog|retries2|[rw]mem)$/,
  /^net\.ipv4\.conf\.(all|default|lo)\.(src_valid_mark|rp_filter|forwarding)$/,
  /^net\.ipv6\.conf\.(all|default|lo)\.(disable_ipv6|forwarding)$/
]
export const isSafeSysctl = (name: string): boolean => SAFE_SYSCTLS.some(pattern => pattern.test(name))

export const TMPFS_OPTION = /^(ro|(no)?(exec|suid)|nodev|noatime|mode=[0-7]{1,5}|[ug]id=\d{1,9})$/
export const JOURNAL_TAG = /^[\w./:@-]{1,128}$/

/** The name under which other applications find a network. */
export const sharedNetworkName = z
  .string()
  .regex(/^[A-Za-z0-9][\w.-]{0,127}$/, 'expected up to 128 letters, digits, ".", "-" and "_"')

const flag = z.literal(true).optional()
const limit = z.int().min(UNLIMITED)
const ulimit = z
  .strictObject({ soft: limit, hard: limit })
  .refine(
    ({ soft, hard }) => hard === UNLIMITED || (soft !== UNLIMITED && soft <= hard),
    'expected a soft limit no higher than the hard limit'
  )

export const runtimeOptions = z
  .strictObject({
    tty: flag,
    stdinOpen: flag,
    /** Whether process 1 is a small program that passes on signals and reaps orphans. */
    init: flag,
    noNewPrivileges: flag,
    /** The file itself says `restart: on-failure`, so even a server stays down after exit code 0. */
    mayFinish: flag,
    /** Set if its output also goes to the journal of its node. */
    journald: z.strictObject({ tag: z.string().regex(JOURNAL_TAG).optional() }).optional(),
    /** Whether it runs without the filter of system calls. */
    unconfined: flag,
    /** Whether its file says `apparmor:unconfined`. */
    noAppArmor: flag,
    /** A limit that is no whole number of CPUs. The field `cpus` has it rounded up. */
    cpuLimit: z.number().min(0.01).max(1_024).optional(),
    ulimits: z.partialRecord(z.enum(ULIMITS), ulimit).optional(),
    pidsLimit: limit
      .max(4_194_304)
      .refine(count => count !== 0, 'expected at least 1')
      .optional(),
    sysctls: z
      .record(
        z.string().refine(isSafeSysctl, 'expected a setting that affects only the container'),
        z.string().regex(/^[\d\t ,-]{1,128}$/, 'expected numbers')
      )
      .optional(),
    /** Name servers for all names but those of the application. */
    dns: z
      .array(z.union([z.ipv4(), z.ipv6()], 'expected an IP address'))
      .max(8)
      .optional(),
    /**
     * For each alias that is valid in only some networks, those networks. A spec names them as the Compose file does,
     * and a replica by their resources.
     */
    aliasNetworks: z.record(z.string().max(63), z.array(z.string().max(63)).max(8)).optional(),
    /** The networks that other applications may join, each with its name in the cluster. */
    networkNames: z.record(z.string().max(63), sharedNetworkName).optional(),
    /** Whether the service has a replica on each eligible node. Such a replica runs only on the node of its `hint`. */
    global: flag,
    /** Names that /etc/hosts gives the address of its node. */
    gatewayHosts: z
      .array(z.string().regex(/^[\w.-]{1,253}$/, 'expected a host name'))
      .max(8)
      .optional(),
    /** By the path of a tmpfs, its mount options besides the size. */
    tmpfsOptions: z.record(z.string().max(255), z.array(z.string().regex(TMPFS_OPTION)).max(16)).optional(),
    /** By the path of a mount, its `x-hivemind` keys. Only `guests/mounts.ts` interprets them. */
    mountOptions: z
      .record(z.string().max(255).startsWith('/'), z.strictObject({ scratch: flag, shared: flag, concurrent: flag }))
      .optional(),
    /** Names in the image's /etc/group, or numbers. */
    groupAdd: z
      .array(z.string().regex(/^[\w.$@-]{1,64}$/, 'expected the name or number of a group'))
      .max(32)
      .optional(),
    /** Whether it uses the network namespace of its node. */
    hostNetwork: flag,
    /**
     * The service whose network namespace it uses. That service names itself. All services that name the same one have
     * one replica each, run on one node, and stop before they start again.
     */
    networkOf: z.string().regex(NAMES.label.pattern).optional()
  })
  .refine(
    ({ hostNetwork, sysctls = {} }) => !hostNetwork || !Object.keys(sysctls).some(name => name.startsWith('net.')),
    'on the host network, net sysctls would affect the node'
  )
export type RuntimeOptions = z.output<typeof runtimeOptions>

/** The options that only an admin may apply. Each text follows "the service has". */
export const adminOptionsOf = ({
  hostNetwork,
  unconfined,
  noAppArmor,
  pidsLimit = 0,
  ulimits = {}
}: RuntimeOptions = {}): string[] => [
  ...(unconfined ? ['no filter of system calls'] : []),
  ...(noAppArmor ? ['no AppArmor profile'] : []),
  ...(hostNetwork ? ['the network of its node'] : []),
  ...(pidsLimit === UNLIMITED || pidsLimit > PIDS_DEFAULT ? [`more than ${PIDS_DEFAULT} processes`] : []),
  ...ADMIN_ULIMITS.filter(name => name in ulimits).map(name => `the ulimit ${name}`)
]
