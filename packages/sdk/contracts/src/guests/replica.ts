/**
 * Replicas: the containers of applications, as the deployer writes them and hypervisors run them. Each is a resource of
 * the kind `vm` with the field `replica`. A replica's own files are disposable: when the resource is removed, its node
 * shuts it down and deletes them. Pure.
 */
import * as z from 'zod'
import { containerSpec, type ServiceSpec, serviceDraft, serviceRights } from '../applications/application.ts'
import { runtimeOptions } from '../applications/runtime-options.ts'
import { firstInstallation } from '../life-cycle/transitions.ts'

export const GUEST_KINDS = { guest: 'vm', network: 'network', image: 'image', fence: 'fence' } as const

/** The tag that names the application of a replica, volume, network, route or pool. */
export const APPLICATION_TAG = 'hivemind-app'
/** On a replica or a route: the name of its service in that application. */
export const SERVICE_TAG = 'hivemind-service'

/** Marks the services of a replica that must not run beside its successor, until its program has ended. */
export const SOLE_WRITER_TAG = 'hivemind-sole-writer'

/** The feature that a hypervisor announces if it knows the field `replica`, and the upgrade from 0.1.1 is finished. */
export const REPLICAS_FEATURE = 'replicas'

/** The capability of hypervisors that know `diskGroup` of a replica. */
export const SHARED_DISKS = 'hypervisor.shared-disks/1'

/** The field of a guest that names its secret: the JSON of a `PrivatePart`. For `protects.secrets` of the deployer. */
export const REPLICA_SECRET_FIELD = 'vm.secret'

/**
 * The sizes for a service that names none. The disk is for what it writes outside of volumes. With runtime options the
 * memory has no limit, and the disk and the volumes grow from these sizes, or from smaller ones.
 */
export const REPLICA_DEFAULTS = { memoryMiB: 512, diskMiB: 1_024, volumeMiB: 2_048 } as const

/** What a replica without a memory limit counts as, until its node has measured it (`memory.ts`). */
export const MEMORY_ESTIMATE_MIB = 128

const sha256 = z.string().regex(/^[0-9a-f]{64}$/)

/** What an order has given up: the files that the replicas with these IDs have written at these paths. */
export const discardedFiles = z.object({ replicas: z.array(z.string()), paths: z.array(z.string()) })
export type DiscardedFiles = z.output<typeof discardedFiles>

export const replicaFields = z.object({
  application: z.string().max(128),
  service: z.string().max(128),
  /** Replicas of the same revision are spread over the nodes. */
  revision: z.string().max(128),
  /** A job is started at most once. */
  job: z.boolean().default(false),
  /** Its program waits for the client of `app run`, who has the key with this SHA-256. */
  attachHash: sha256.optional(),
  /** The image is identified by its content, because somebody may give its name to another image. */
  image: sha256,
  filesImage: sha256.optional(),
  files: serviceDraft.shape.files,
  secrets: serviceDraft.shape.secrets,
  /** Its DNS names. The guest of a run has none, so that it gets no connections that are meant for its service. */
  names: z
    .array(z.string().regex(/^[a-z0-9][a-z0-9._-]{0,62}$/))
    .max(16)
    .default([]),
  /**
   * In a shared network, the names of all services of its application. They never lead to another application, not even
   * while one of these services has no replica.
   */
  reservedNames: z.array(z.string().max(128)).readonly().optional(),
  /** Without a limit, it shares all CPUs of its node. */
  hasCpuLimit: z.boolean().default(false),
  ...containerSpec.pick({ readOnly: true, tmpfs: true, capDrop: true, hostname: true, extraHosts: true }).shape,
  rights: serviceRights.optional(),
  runtime: runtimeOptions.optional(),
  appArmor: serviceDraft.shape.appArmor,
  /** No memory is reserved for it. Unless it has `keepsLimit`, `memoryMiB` is only an estimate. */
  sharesMemory: z.literal(true).optional(),
  /** It is a run, or belongs to the copy that tests a backup. It shares memory, and is killed first for it. */
  isTransient: z.literal(true).optional(),
  /** It is transient, and `memoryMiB` is the limit of its service. */
  keepsLimit: z.literal(true).optional(),
  /** Without a limit: the memory that the other replicas of its service used before it got its node. */
  expectedMiB: z.int().min(0).optional(),
  /** Stored in place of `expectedMiB` by release 0.1.6, and under its manifests. */
  inheritedMiB: z.int().min(0).optional(),
  /** It belongs to a `stop-first` update, and so can have the memory of the replicas that it replaces. */
  stopsFirst: z.literal(true).optional(),
  /** It takes the place of a replica whose node was lost. */
  isFailover: z.literal(true).optional(),
  /** Its service has served before, and is down until this replica starts. */
  isReturning: z.literal(true).optional(),
  /** On each node, the replicas of one group share disks. Without a group, a replica has its own disk. */
  diskGroup: z.string().min(1).max(160).optional(),
  /** Its volumes let it run beside its predecessor, so its node needs memory for both. */
  concurrent: z.literal(true).optional(),
  /** The services that it waits for when its node has booted. */
  after: z
    .array(z.object({ service: z.string().max(128), mustBeHealthy: z.boolean() }))
    .readonly()
    .optional(),
  /** Before its first start, its new volumes are filled from the stopped replica with this ID, on that one's node. */
  fillsFrom: z.object({ id: z.string().max(128), node: z.string().max(128) }).optional(),
  /** The files of its predecessors that are not saved. */
  discards: discardedFiles.optional(),
  /** What it writes outside volumes is not saved when it is removed, as in a pool or a preview. */
  keepsNothing: z.literal(true).optional(),
  /** Set in the clone for a shadow. What the replica writes to paths of its node then goes to its own disk. */
  isClone: z.boolean().optional()
})
export type ReplicaFields = z.output<typeof replicaFields>

type Definition = Readonly<Record<string, unknown>>

export interface ReplicaOrder
  extends Pick<
    ReplicaFields,
    | 'application'
    | 'service'
    | 'revision'
    | 'isClone'
    | 'after'
    | 'reservedNames'
    | 'inheritedMiB'
    | 'isFailover'
    | 'isReturning'
    | 'isTransient'
    | 'expectedMiB'
    | 'stopsFirst'
    | 'fillsFrom'
    | 'discards'
    | 'keepsNothing'
  > {
  readonly spec: ServiceSpec
  readonly diskGroup?: string | undefined
  /** The size with which its disk begins, if the spec has none. */
  readonly firstDiskMiB?: number
  /** The host name that its service keeps, if the spec has none. */
  readonly hostname?: string | undefined
  /** Set for the guest of a run. */
  readonly run?: Pick<ReplicaFields, 'attachHash'> | undefined
  /** The resources of `spec.image` and `spec.filesImage`. */
  readonly images: { readonly image: Definition; readonly filesImage?: Definition | undefined }
  /** Name of the secret with its private part; empty for none. */
  readonly secret: string
  /** Names of its `network` resources. It offers its services in the first. */
  readonly networks: readonly string[]
  /** The name in the cluster, as in `hivemind volume list`, of a volume of the spec that is not external. */
  readonly volumeName: (name: string) => string
  readonly services: ReadonlyArray<{ readonly name: string; readonly port: number; readonly protocol?: 'udp' }>
}

export const lacksMemoryLimit = ({ container, runtime }: ServiceSpec): boolean =>
  runtime !== undefined && container.memoryMiB === undefined

/** Whether `memoryMiB` limits a guest. @param replica - undefined for a guest that is no replica */
export const hasMemoryLimit = (replica: Pick<ReplicaFields, 'sharesMemory' | 'keepsLimit'> | undefined): boolean =>
  replica?.sharesMemory !== true || replica.keepsLimit === true

/** The limit of each replica, or its estimate. */
export const memoryMiBOf = ({ container, runtime }: ServiceSpec): number =>
  container.memoryMiB ?? (runtime === undefined ? REPLICA_DEFAULTS.memoryMiB : MEMORY_ESTIMATE_MIB)

/** The definition of a new, stopped replica. It gets a node and its images, but mounts no volume until it starts. */
export function replicaDefinition(order: ReplicaOrder): Definition {
  const { application, service, revision, spec, images, secret, isClone, after, reservedNames, diskGroup } = order
  const { job, files, secrets, rights, volumes, runtime, appArmor } = spec
  const { aliases = [], readOnly, tmpfs, capDrop, hostname, extraHosts, diskMiB, ...container } = spec.container
  const sharesMemory = lacksMemoryLimit(spec) || order.isTransient
  const grows = (runtime !== undefined && diskMiB === undefined) || undefined
  const written = volumes.filter(({ readOnly }) => !readOnly)
  const concurrent = (written.length > 0 && written.every(one => one.concurrent) && !runtime?.networkOf) || undefined
  const replica = {
    application,
    service,
    revision,
    job,
    files,
    secrets,
    rights,
    readOnly,
    tmpfs,
    capDrop,
    extraHosts,
    hostname: hostname ?? order.hostname,
    image: images.image['sha256'],
    filesImage: images.filesImage?.['sha256'],
    names: [...new Set([service, ...aliases])],
    hasCpuLimit: container.cpus !== undefined,
    isClone,
    runtime,
    appArmor,
    sharesMemory,
    isTransient: order.isTransient,
    keepsLimit: lacksMemoryLimit(spec) ? undefined : order.isTransient,
    diskGroup,
    concurrent,
    after,
    reservedNames,
    inheritedMiB: sharesMemory && order.inheritedMiB,
    isFailover: order.isFailover,
    isReturning: order.isReturning,
    expectedMiB: sharesMemory && order.expectedMiB,
    stopsFirst: order.stopsFirst,
    fillsFrom: order.fillsFrom,
    discards: order.discards,
    keepsNothing: order.keepsNothing,
    ...(order.run && { names: [], attachHash: order.run.attachHash })
  }
  return withoutUndefined({
    driver: 'container',
    image: spec.image,
    memoryMiB: memoryMiBOf(spec),
    ...container,
    grows,
    ...(job && { restartPolicy: 'no' }),
    disks: [{ name: 'root', sizeMiB: diskMiB ?? order.firstDiskMiB ?? REPLICA_DEFAULTS.diskMiB }],
    networks: order.networks.map(network => ({ network })),
    services: order.services,
    volumes: volumes.map(({ name, path, readOnly, external }) => ({
      name: external ? name : order.volumeName(name),
      path,
      readOnly
    })),
    replica,
    secret: secret || undefined,
    ...firstInstallation(),
    wanted: 'stopped',
    run: 0
  })
}

const withoutUndefined = (definition: Definition): Definition => JSON.parse(JSON.stringify(definition)) as Definition

/** The definition that starts a replica. Unless it is a job, it may be started again after it has ended. */
export function startedReplica(definition: Definition): Definition {
  if (definition['wanted'] === 'running') return definition
  return { ...definition, wanted: 'running', run: Number(definition['run'] ?? 0) + 1, force: false }
}

/** The definition that shuts a replica down and starts it again on its node, with its address and its files. */
export const restartedReplica = (definition: Definition): Definition => ({
  ...definition,
  run: Number(definition['run']) + 1
})

/** The definition that stops a replica: it gets its stop signal, and is killed after `stopSeconds`. */
export const stoppedReplica = (definition: Definition): Definition => ({
  ...definition,
  wanted: 'stopped',
  ready: false
})

/**
 * Admit or withdraw a replica. A name resolves to the replicas that are ready and healthy, and to the others only while
 * there is no such replica.
 */
export const readyReplica = (definition: Definition, ready: boolean): Definition => ({ ...definition, ready })

export const VOLUME_DRIVER = 'hivemind-volume'

/** A volume is a resource of the kind `vm`, too. It gets its node and its disk when its first container starts. */
export const volumeDefinition = (sizeMiB: number = REPLICA_DEFAULTS.volumeMiB, storage = 'local') => ({
  driver: VOLUME_DRIVER,
  memoryMiB: 8,
  disks: [{ name: 'data', sizeMiB }],
  storage
})
