/**
 * An application as the command line compiles it from Compose files, and as the deployer checks it again. Each service
 * has a spec, which every viewer can read, and a private part, which becomes a secret. Pure.
 */

import { LIMITS, NAMES, readSelector } from '@hivemind/base'
import * as z from 'zod'
import { isStream, matchProblem } from '../routes/match.ts'
import { redirectProblems, redirectUrl } from '../routes/redirect.ts'
import { checkedSettings, parseTestRequest, settingsConflict } from '../routes/settings.ts'
import { backupSchedule } from '../storage/backup.ts'
import { standbySeconds } from '../storage/standby.ts'
import { jobSchedule, jobTimeoutSeconds } from './job.ts'
import { PROGRAM_FIELDS } from './programs.ts'
import { adminOptionsOf, runtimeOptions, sharedNetworkName } from './runtime-options.ts'

export const APPLICATION_LIMITS = {
  servicesMax: 256,
  replicasMax: 500,
  /** The limit for applications and for services. Both names are in that of a replica, which is a DNS label. */
  nameLengthMax: 40,
  /** A spec must fit into the definition of its revision, which has a few more fields. */
  specBytesMax: LIMITS.definitionBytesMax - 2_048,
  privateBytesMax: LIMITS.secretBytesMax
} as const

const DAY_SECONDS = 86_400
const MIB_MAX = 67_108_864

const fitsIn =
  (bytesMax: number) =>
  (value: unknown): boolean =>
    new TextEncoder().encode(JSON.stringify(value)).length <= bytesMax
const areDistinct = (values: readonly unknown[]): boolean => new Set(values).size === values.length
const hasPlainParts = (path: string): boolean =>
  !path.includes('\0') && path.split('/').every(part => part !== '' && part !== '.' && part !== '..')

/** The name of an application, a service or a network. */
export const applicationName = z
  .string()
  .max(APPLICATION_LIMITS.nameLengthMax)
  .regex(NAMES.label.pattern, 'expected lower-case letters, digits and dashes, no dash at either end')

const port = z.int().min(1).max(65_535)
const argument = z.string().regex(/^[^\0]*$/, 'expected no NUL character')
/** Its limit in bytes is that of the whole spec. */
const argumentList = z.array(argument).max(256)
const absolutePath = z
  .string()
  .max(255)
  .refine(path => path === '/' || (path.startsWith('/') && hasPlainParts(path.slice(1))), 'expected an absolute path')
const mountPath = absolutePath.refine(
  path => !/^\/((proc|sys|dev)(\/|$)|$)/.test(path),
  'expected a path such as /data, outside /dev, /proc and /sys'
)
const capability = z.string().regex(/^[A-Z][A-Z_]{1,31}$/, 'expected a capability such as NET_ADMIN')
const secretName = z.string().regex(/^[A-Za-z0-9][\w.-]{0,99}$/, 'expected up to 100 letters, digits, ".", "-" and "_"')

/** The fields that are copied into each replica. They have the names and meanings of the kind `vm`. */
export const containerSpec = z.strictObject({
  command: argumentList.optional(),
  entrypoint: argumentList.optional(),
  runAs: z
    .string()
    .regex(/^[\w.$@-]{1,64}(:[\w.$@-]{1,64})?$/, 'expected USER or USER:GROUP')
    .optional(),
  workdir: argument.max(4_096).startsWith('/', 'expected an absolute path').optional(),
  stopSignal: z
    .string()
    .regex(/^[A-Za-z0-9+-]{1,16}$/, 'expected a signal such as SIGQUIT')
    .optional(),
  /** The grace period: for open requests, and again for the program to end. */
  stopSeconds: z.int().min(1).max(3_600).default(10),
  restartPolicy: z.enum(['no', 'on-failure', 'always']).default('on-failure'),
  /** Each field replaces that of the check of the image. An empty command turns it off. */
  healthCheck: z
    .strictObject({
      command: argumentList.optional(),
      intervalSeconds: z.number().min(1).max(DAY_SECONDS).optional(),
      timeoutSeconds: z.number().positive().max(DAY_SECONDS).optional(),
      retries: z.int().min(1).max(1_000).optional(),
      startSeconds: z.number().min(0).max(DAY_SECONDS).optional()
    })
    .optional(),
  cpus: z.int().min(1).max(1_024).optional(),
  memoryMiB: z.int().min(8).max(MIB_MAX).optional(),
  shmMiB: z.int().min(1).max(MIB_MAX).optional(),
  nodeTags: z
    .string()
    .max(500)
    .refine(text => !('code' in readSelector(text)), 'expected a selector such as zone=ams')
    .optional(),
  /** More names of the service in its networks. Compose allows more characters than a DNS label has. */
  aliases: z
    .array(z.string().regex(/^[a-z0-9][a-z0-9._-]{0,62}$/, 'expected a host name'))
    .max(15)
    .optional(),
  hostname: z
    .string()
    .regex(/^[A-Za-z0-9][\w.-]{0,62}$/, 'expected a host name')
    .optional(),
  /** More lines of /etc/hosts. */
  extraHosts: z
    .array(
      z.strictObject({
        name: z.string().regex(/^[\w.-]{1,253}$/, 'expected a host name'),
        address: z.union([z.ipv4(), z.ipv6()], 'expected an IP address')
      })
    )
    .max(32)
    .optional(),
  /** The size of the disk for what the container writes outside of volumes. */
  diskMiB: z.int().min(16).max(MIB_MAX).optional(),
  /** Whether the files of the image are read-only. */
  readOnly: z.boolean().optional(),
  tmpfs: z
    .array(z.strictObject({ path: mountPath, sizeMiB: z.int().min(1).max(MIB_MAX).optional() }))
    .max(16)
    .optional(),
  /** Without `CAP_`; or `ALL`. */
  capDrop: z.array(capability).max(64).optional()
})
export type ContainerSpec = z.output<typeof containerSpec>

/** What gives a container power over its node. A service that has any of it needs an admin. */
export const serviceRights = z.strictObject({
  privileged: z.boolean().optional(),
  /** Without `CAP_`; or `ALL`. */
  capAdd: z.array(capability).max(64).optional(),
  devices: z
    .array(z.strictObject({ source: absolutePath, path: absolutePath }))
    .max(16)
    .optional(),
  hostPaths: z
    .array(z.strictObject({ source: absolutePath, path: mountPath, readOnly: z.boolean() }))
    .max(16)
    .optional()
})
export type ServiceRights = z.output<typeof serviceRights>

/**
 * A mount of a volume. Services of one application that use the same `name` share the volume. An `external` volume is
 * named as in the cluster. It needs an admin, and the application never creates or changes it.
 */
const volume = z.strictObject({
  name: z.string().regex(/^[A-Za-z0-9][\w.-]{0,57}$/, 'expected up to 58 letters, digits, ".", "-" and "_"'),
  path: mountPath,
  readOnly: z.boolean().default(false),
  sizeMiB: z.int().min(16).max(MIB_MAX).optional(),
  /** A revision keeps the schedules with which it was created. The schedules in force are those of the release. */
  backup: backupSchedule.optional(),
  standbySeconds: standbySeconds.optional(),
  external: z.literal(true).optional(),
  /** Two revisions may write to it at once. Only a mount for writing has this. */
  concurrent: z.literal(true).optional(),
  /** The deployer has added it for a `VOLUME` of the image. */
  ofImage: z.literal(true).optional()
})

const VOLUME_NAME_MAX = 58

/** The name of a volume that has only a path. It must never change, or the next release would get an empty volume. */
export function volumeNameAt(prefix: string, path: string, sha256: (text: string) => string): string {
  const parts = path.split('/').filter(part => part !== '')
  const name = [prefix, ...parts].join('.')
  if (name.length <= VOLUME_NAME_MAX && parts.every(part => /^[\w-]+$/.test(part))) return name
  return `${name.replace(/[^\w-]+/g, '.').slice(0, VOLUME_NAME_MAX - 9)}-${sha256(`${prefix}/${path}`).slice(0, 8)}`
}

/** A file or folder of the image `filesImage`. What a replica writes there ends with that replica. */
const file = z.strictObject({
  source: z.string().max(255).refine(hasPlainParts, 'expected a relative path'),
  path: mountPath,
  readOnly: z.boolean().default(false)
})

/** A file whose content is `secrets[name]` of the private part. */
const secretFile = z.strictObject({
  name: secretName,
  path: mountPath,
  mode: z.int().min(0).max(0o777).default(0o444),
  uid: z
    .int()
    .min(0)
    .max(2 ** 31)
    .default(0),
  gid: z
    .int()
    .min(0)
    .max(2 ** 31)
    .default(0)
})

/** Without `public`, only private networks may use the port. Without `protocol`, it is a TCP port. */
const publishedPort = z.strictObject({
  published: port,
  target: port,
  protocol: z.literal('udp').optional(),
  public: z.boolean().default(false)
})

/** The field `host` of the route for a published port, such as `udp:53`. */
export const portHostOf = ({ protocol, published }: z.output<typeof publishedPort>): string =>
  `${protocol ?? 'tcp'}:${published}`

const httpRoute = z
  .strictObject({
    /** As in a route; `*` for all other hosts. */
    host: z.string().max(253),
    path: z.string().max(512).default('/'),
    /** The port on which the container listens. */
    port,
    /** As in a route, such as `GET /healthz 204`; empty for none. */
    test: z.string().max(600).default(''),
    public: z.boolean().default(true),
    /** The secret of the private part that has its users. An empty name says that the file gives it no password. */
    auth: secretName.or(z.literal('')).optional(),
    /** Where clients are sent instead. Such a route has the `port` of another route of its service. */
    redirect: redirectUrl.optional(),
    settings: checkedSettings.optional()
  })
  .superRefine((route, context) => {
    try {
      if (route.test !== '') parseTestRequest(route.test)
      const problem = isStream(route)
        ? `expected a host name; ${route.host.slice(0, 3).toUpperCase()} belongs under "ports"`
        : (matchProblem(route) ?? settingsConflict({ ...route.settings, test: route.test }))
      if (problem !== null) context.addIssue(problem)
    } catch (error) {
      context.addIssue((error as SyntaxError).message)
    }
  })

const network = z.strictObject({
  name: applicationName,
  internal: z.boolean().default(false),
  /** Set if another application owns the network. The deployer looks up its `resource`, and whether it is internal. */
  external: z.strictObject({ name: sharedNetworkName, resource: z.string().max(63).optional() }).optional()
})

export const DEPENDENCY_CONDITIONS = ['started', 'healthy', 'completed'] as const

/** The part of a spec that follows from the Compose files. Images get their names only once the cluster has them. */
export const serviceDraft = z.strictObject({
  container: containerSpec.prefault({}),
  /** A job runs to its end, before the services that wait for it. It has one replica. */
  job: z.boolean().default(false),
  /** A job with a schedule runs at these times, and not during rollouts. */
  schedule: jobSchedule.optional(),
  /** A job is stopped after this time, and has failed then. */
  timeoutSeconds: jobTimeoutSeconds.optional(),
  replicas: z.int().min(0).max(APPLICATION_LIMITS.replicasMax).default(1),
  /** Compose's `update_config.order: stop-first`. It is stored in the release, so that it replaces no replica. */
  stopsFirst: z.literal(true).optional(),
  /** With `restart`, the service gets new replicas whenever the other one does. */
  dependsOn: z
    .array(
      z.strictObject({
        service: applicationName,
        condition: z.enum(DEPENDENCY_CONDITIONS),
        restart: z.literal(true).optional()
      })
    )
    .max(64)
    .default([]),
  /** Services reach each other only if they share a network. An internal network has no route to the outside. */
  networks: z
    .array(network)
    .max(8)
    .default([{ name: 'default', internal: false }]),
  volumes: z.array(volume).max(16).default([]),
  files: z.array(file).max(32).default([]),
  secrets: z.array(secretFile).max(32).default([]),
  ports: z.array(publishedPort).max(32).default([]),
  routes: z.array(httpRoute).max(8).default([]),
  /** The pool of machines that follows its load. */
  pool: z.string().regex(NAMES.resource.pattern, `expected ${NAMES.resource.expected}`).optional(),
  rights: serviceRights.optional(),
  runtime: runtimeOptions.optional(),
  /** Set by the deployer. Revisions of release 0.1.3 lack it, and their replicas never get an AppArmor profile. */
  appArmor: z.literal(true).optional()
})
export type ServiceDraft = z.output<typeof serviceDraft>

const imageName = z.string().min(1).max(63)

export const serviceSpec = serviceDraft
  .extend({
    /** Name of an `image` resource whose content never changes. */
    image: imageName,
    /** For people: the reference that it was pulled from, or `build`. */
    imageSource: z.string().max(512).default(''),
    /** Name of the `image` resource that has the sources of `files`. */
    filesImage: imageName.optional(),
    /** The deployer sets it in a preview whose `diskMiB` is only a quota's default limit, and so is not reserved. */
    sharesDisk: z.literal(true).optional(),
    /** The deployer sets it in a copy that a restore makes. Such a service reaches nothing outside its application. */
    copy: z.strictObject({ of: applicationName, isAdminOnly: z.boolean(), isTemporary: z.boolean() }).optional()
  })
  .refine(({ files, filesImage }) => files.length === 0 || filesImage !== undefined, 'expected a filesImage for files')
  .refine(spec => areDistinct(mountPathsOf(spec)), 'expected one mount for each path')
  .refine(fitsIn(APPLICATION_LIMITS.specBytesMax), `expected at most ${APPLICATION_LIMITS.specBytesMax} bytes`)
export type ServiceSpec = z.output<typeof serviceSpec>

export const withoutUpdateOrder = <Spec extends ServiceDraft>({ stopsFirst: _order, ...spec }: Spec) => spec

interface MountLists extends Pick<ServiceDraft, 'files' | 'secrets' | 'rights'> {
  readonly volumes: ReadonlyArray<{ readonly path: string }>
  readonly container: Pick<ContainerSpec, 'tmpfs'>
}

export const mountPathsOf = ({ volumes, files, secrets, container, rights }: MountLists): readonly string[] =>
  [...volumes, ...files, ...secrets, ...(container.tmpfs ?? []), ...(rights?.hostPaths ?? [])].map(({ path }) => path)

export const privatePart = z
  .strictObject({
    environment: z
      .record(
        z.string().regex(/^[^=\0]{1,128}$/, 'expected a name of up to 128 characters'),
        z.string().regex(/^[^\0]*$/, 'expected no NUL character')
      )
      .default({}),
    /** Contents of files, in Base64. */
    secrets: z.record(secretName, z.base64()).default({}),
    /** The programs that have variables: as the spec shows them, and as they run. */
    programs: z
      .partialRecord(z.enum(PROGRAM_FIELDS), z.strictObject({ shown: argumentList.min(1), words: argumentList }))
      .optional()
  })
  .refine(
    fitsIn(APPLICATION_LIMITS.privateBytesMax),
    `expected at most ${APPLICATION_LIMITS.privateBytesMax} bytes of environment and secrets`
  )
export type PrivatePart = z.output<typeof privatePart>

export const compiledService = z
  .strictObject({ name: applicationName, spec: serviceSpec, private: privatePart })
  .refine(({ spec }) => spec.copy === undefined, 'the copy field is not allowed; only a restore sets it')
  .refine(({ spec }) => spec.sharesDisk === undefined, 'the sharesDisk field is not allowed; only the deployer sets it')
export type CompiledService = z.output<typeof compiledService>

export const compiledApplication = z
  .strictObject({
    name: applicationName,
    services: z.array(compiledService).min(1).max(APPLICATION_LIMITS.servicesMax)
  })
  .superRefine(({ services }, context) => {
    for (const { service, message } of applicationProblems(services)) context.addIssue(`service ${service}: ${message}`)
  })
export type CompiledApplication = z.output<typeof compiledApplication>

export const needsAdmin = ({
  rights = {},
  volumes,
  runtime
}: Pick<ServiceDraft, 'rights' | 'volumes' | 'runtime'>): boolean =>
  volumes.some(({ external }) => external) ||
  adminOptionsOf(runtime).length > 0 ||
  Object.values(rights).some(value => (Array.isArray(value) ? value.length > 0 : value === true))

interface Named {
  readonly name: string
  readonly spec: ServiceDraft
  readonly private: PrivatePart
}
export interface ServiceProblem {
  readonly service: string
  readonly field: keyof ServiceDraft | 'name'
  readonly message: string
}

/** The conflicts between services that are each valid by themselves, such as a port that two of them publish. */
export function applicationProblems(services: readonly Named[]): readonly ServiceProblem[] {
  const byName = new Map(services.map(service => [service.name, service]))
  const owners = new Map<string, string>()
  const ordered = new Set(startOrder(services))
  return services.flatMap(one => {
    const { name, spec } = one
    const problems: ServiceProblem[] = []
    const add = (field: ServiceProblem['field'], message: string): unknown =>
      problems.push({ service: name, field, message })
    const claim = (field: ServiceProblem['field'], what: string): unknown =>
      owners.has(what) ? add(field, `${what} is also used by ${owners.get(what)}`) : owners.set(what, name)
    claim('name', `the name ${name}`)
    for (const { published, protocol } of spec.ports) claim('ports', `port ${published}${protocol ? '/udp' : ''}`)
    for (const { host, path } of spec.routes) claim('routes', `the route ${host}${path}`)
    for (const message of redirectProblems(spec.routes)) add('routes', message)
    for (const { service, condition } of spec.dependsOn) {
      const other = byName.get(service)
      if (other === undefined) add('dependsOn', `there is no service ${service}`)
      else if (other.spec.schedule) add('dependsOn', `${service} has a schedule, so no service can depend on it`)
      else if (condition === 'completed' && !other.spec.job) add('dependsOn', `${service} is no job`)
    }
    if (!ordered.has(name)) add('dependsOn', 'its dependencies form a cycle')
    if (spec.job && spec.replicas > 1) add('replicas', 'a job has one replica')
    if (!spec.job && (spec.schedule ?? spec.timeoutSeconds)) add('job', 'only a job can have a schedule or a timeout')
    const sharing = networkSharingProblem(one, byName)
    if (sharing !== null) add('runtime', sharing)
    const ofGlobal = globalProblem(spec)
    if (ofGlobal !== null) add('replicas', ofGlobal)
    const joined = spec.networks.flatMap(({ external }) => external?.name ?? [])
    if (!areDistinct(joined)) add('networks', 'it joins an external network twice')
    for (const secret of spec.secrets)
      if (!Object.hasOwn(one.private.secrets, secret.name)) add('secrets', `the secret ${secret.name} has no content`)
    return problems
  })
}

function globalProblem({ runtime, job, replicas, volumes, pool }: ServiceDraft): string | null {
  if (runtime?.global !== true) return null
  if (volumes.length > 0)
    return 'a global service cannot have volumes, because a volume is on one node; mount a host path instead'
  if (replicas > 1) return 'a global service has one replica on each node, so you cannot set a replica count'
  return job || pool !== undefined || runtime.networkOf !== undefined
    ? 'a global service cannot be a job, have a pool, or share the network namespace of a service'
    : null
}

function networkSharingProblem({ name, spec }: Named, services: ReadonlyMap<string, Named>): string | null {
  const { networkOf, hostNetwork } = spec.runtime ?? {}
  if (hostNetwork && (spec.networks.length > 0 || networkOf !== undefined))
    return 'a service on the host network cannot have or share another network'
  if (networkOf === undefined) return null
  const owner = services.get(networkOf)?.spec
  if (owner?.runtime?.networkOf !== networkOf || owner.job)
    return `${networkOf} must be a long-running service with its own network`
  if (networkOf !== name && spec.networks.length > 0)
    return `it uses the networks of ${networkOf}, and cannot have others`
  return spec.replicas > 1 || spec.pool !== undefined
    ? 'services that share a network namespace must have one replica each'
    : null
}

/** Names of the services, each after those that it waits for. Those in or behind a cycle are missing. */
export function startOrder(services: ReadonlyArray<{ name: string; spec: Pick<ServiceDraft, 'dependsOn'> }>): string[] {
  const followers = new Map(services.map(({ name }) => [name, [] as string[]]))
  const waits = new Map<string, number>()
  for (const { name, spec } of services) {
    const known = spec.dependsOn.filter(({ service }) => followers.has(service))
    waits.set(name, known.length)
    for (const { service } of known) followers.get(service)?.push(name)
  }
  const order = [...waits].filter(([, count]) => count === 0).map(([name]) => name)
  for (const name of order) {
    for (const follower of followers.get(name) ?? []) {
      const left = (waits.get(follower) ?? 0) - 1
      waits.set(follower, left)
      if (left === 0) order.push(follower)
    }
  }
  return order
}
