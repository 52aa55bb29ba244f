/**
 * Compiles the merged files into the services of an application. It decides which services run, how many replicas they
 * have and which are jobs, and collects the other parts of each spec from the files beside it.
 */
import {
  APPLICATION_LIMITS,
  applicationProblems,
  fieldTexts,
  jobSchedule,
  jobTimeoutSeconds,
  mountPathsOf,
  privatePart,
  type ServiceDraft,
  type ServiceProblem,
  serviceDraft,
  usesVariables,
  withShownPrograms
} from '@hivemind/contracts'
import * as z from 'zod'
import type { Build, Project, ProjectService } from '../project.ts'
import { refuse } from '../remarks.ts'
import { declinedMounts, ownVolumeChoices } from './backups.ts'
import { compileContainer, compilePrograms, compileRights } from './container.ts'
import { Definitions, type ProjectContext } from './definitions.ts'
import { compileExposure } from './exposure.ts'
import { compileImage } from './image.ts'
import { MountCompiler } from './mounts.ts'
import { ROLLOUT, remarkOnUnread } from './other-keys.ts'
import { compileEnvironment, compileSecrets, compileUsers } from './private-part.ts'
import { Relations } from './relations.ts'
import { compileRuntime } from './runtime.ts'
import { firstGiven, present, type Value } from './value.ts'

/** A draft leaves room for the names of its images, which are added later. */
const DRAFT_BYTES_MAX = APPLICATION_LIMITS.specBytesMax - 768

type Field = ServiceProblem['field']

/** The Compose keys from which each field of a spec may come, so that an error can name a line. */
const KEYS: Partial<Record<Field, readonly string[]>> = {
  dependsOn: ['depends_on', 'links'],
  ports: ['ports'],
  routes: ['x-hivemind', 'ports'],
  networks: ['networks'],
  volumes: ['volumes'],
  files: ['volumes', 'configs'],
  secrets: ['secrets', 'configs'],
  replicas: ['deploy', 'scale'],
  runtime: ['network_mode']
}

const originOf = (service: Value, field: Field): Value =>
  KEYS[field]?.map(key => service.get(key)).find(({ isGiven }) => isGiven) ?? service

interface Parts {
  readonly project: ProjectContext
  readonly relations: Relations
  readonly mounts: MountCompiler
}

/** @throws {RefusedFile} with all reasons */
export function compileServices(
  root: Value,
  profiles: readonly string[],
  given: Pick<ProjectContext, 'sources' | 'directory' | 'lookup'>
): Pick<Project, 'services' | 'volumeAliases' | 'backups'> {
  const of = (key: string): Definitions => new Definitions(root.get(key))
  const shared = { networks: of('networks'), volumes: of('volumes'), secrets: of('secrets'), configs: of('configs') }
  const section = root.get('services')
  const all = section.entries()
  const project = { ...given, ...shared, services: new Map(all) }
  const running = new Map(all.filter(([, service]) => isEnabled(service, profiles)))
  if (running.size === 0) section.reject('expected at least one service that runs, under "services:"')
  if (running.size > APPLICATION_LIMITS.servicesMax)
    refuse(section.place, `expected at most ${APPLICATION_LIMITS.servicesMax} services`, section.key)
  const relations = new Relations(running, new Set(all.map(([name]) => name)), shared.networks)
  const parts = { project, relations, mounts: new MountCompiler([...running.values()], project) }
  const services = [...running].flatMap(([name, value]) => compileService(name, value, parts) ?? [])
  const values = new Map([...running].map(([name, value]) => [relations.labels.get(name), value]))
  const backups = Object.fromEntries([
    ...ownVolumeChoices(root.get('volumes'), shared.volumes),
    ...services.flatMap(({ name, spec }) => declinedMounts(values.get(name) ?? section, spec, root.get('volumes')))
  ])
  for (const definitions of Object.values(shared)) definitions.noteUnused()
  remarkOnUnread(root)
  given.sources.stopIfRejected()
  for (const { service, field, message } of [...applicationProblems(services), ...otherProblems(services)])
    originOf(values.get(service) ?? section, field).reject(message)
  given.sources.stopIfRejected()
  return { services: withSharedBuilds(services), volumeAliases: Object.fromEntries(parts.mounts.aliases), backups }
}

function isEnabled(service: Value, profiles: readonly string[]): boolean {
  const own = service.get('profiles').texts()
  if (own.length === 0 || profiles.includes('*') || own.some(profile => profiles.includes(profile))) return true
  service.note(`left out; add --profile ${own[0]?.slice(0, 80)} to run it`)
  service.settle()
  return false
}

function compileService(name: string, service: Value, parts: Parts): ProjectService | undefined {
  const { project, relations, mounts } = parts
  const label = relations.labels.get(name)
  if (label === undefined || service.kind === 'scalar' || service.kind === 'list') return undefined
  if (label !== name) service.note(`in the cluster its name is ${label}; other services can use either name`)
  const image = compileImage(service, project)
  const { job: isJob, replicas, isGlobal } = countOf(service, relations.isAwaited(name))
  const { job, ...timing } = compileJob(service, isJob)
  const secretFiles = compileSecrets(service, project)
  const { secrets, contents, templates: ofSecrets, plainFiles } = secretFiles
  const { volumes, files, pack, hostPaths, tmpfs, tmpfsOptions, mountOptions } = mounts.compile(
    label,
    service,
    plainFiles
  )
  const rights = { ...compileRights(service), ...present({ hostPaths }) }
  const aliases = relations.aliasesOf(name, service)
  const runtime = {
    ...compileRuntime(service, relations.optionsOf(name, service)),
    ...(isGlobal && { global: true }),
    ...(tmpfsOptions.size > 0 && { tmpfsOptions: Object.fromEntries(tmpfsOptions) }),
    ...(mountOptions.size > 0 && { mountOptions: Object.fromEntries(mountOptions) })
  }
  const container = compileContainer(service, job)
  const { programs, templates: ofPrograms } = compilePrograms(service, container) ?? {}
  const draft = {
    container: { ...withShownPrograms(container, programs), ...present({ aliases, tmpfs: [...tmpfs.values()] }) },
    job,
    replicas,
    dependsOn: relations.dependenciesOf(name),
    networks: relations.networksOf(service),
    volumes,
    files,
    secrets,
    ...timing,
    ...(stopsFirst(service) && !job && { stopsFirst: true }),
    ...compileExposure(service, runtime.hostNetwork === true, auth => compileUsers(auth, secretFiles, project)),
    ...(Object.keys(rights).length > 0 && { rights }),
    ...(Object.keys(runtime).length > 0 && { runtime })
  }
  const { values: environment, layers, lacksDotEnv } = compileEnvironment(service, project)
  const templates = { environment: layers, secrets: ofSecrets, ...(ofPrograms && { programs: ofPrograms }) }
  const variables = usesVariables(templates) && { templates, lacksDotEnv }
  const hidden = service
    .get('environment')
    .checked(privatePart, { environment, secrets: contents, ...(programs && { programs }) })
  const { data: spec, error } = serviceDraft.safeParse(draft)
  if (error !== undefined) originOf(service, error.issues[0]?.path[0] as Field).checked(serviceDraft, draft)
  if (image === undefined || spec === undefined || hidden === undefined) return undefined
  const compiled = { name: label, image, pack, spec, private: hidden, ...variables }
  return { ...compiled, ...revealedBy(service, compiled) }
}

/** The keys whose values are stored as secrets, or only name a file or a secret, or stay on this machine. */
const UNPUBLISHED =
  /^services\.\*\.(environment|command|entrypoint|healthcheck|secrets|configs|env_file|build)$|\.auth$/

function revealedBy(service: Value, { name, image, spec }: ProjectService): Pick<ProjectService, 'revealed'> {
  const texts = [...fieldTexts({ ...spec, imageSource: image.kind === 'pull' ? image.reference : '' })]
  const variables = new Map(service.secretVariables(UNPUBLISHED).map(one => [one.variable, one]))
  const revealed = [...variables.values()].flatMap(one =>
    texts.flatMap(([field, text]) => (text.includes(one.value) ? { service: name, field, ...one } : []))
  )
  return revealed.length === 0 ? {} : { revealed }
}

function stopsFirst(service: Value): boolean {
  const order = service.get('deploy').get('update_config').get('order')
  const isStopFirst = order.text() === 'stop-first'
  if (order.isGiven && !isStopFirst) order.ignore(ROLLOUT)
  return isStopFirst
}

function countOf(
  service: Value,
  isAwaited: boolean
): { job: boolean; replicas: number | undefined; isGlobal: boolean } {
  const mode = service.get('deploy').get('mode')
  const isJobMode = mode.choice({ replicated: false, global: false, 'replicated-job': true })
  const flag = service.get('x-hivemind').get('job')
  if (flag.flag() === false && isAwaited) flag.reject('another service waits for it to complete, so it runs as a job')
  const count = firstGiven(service.get('deploy').get('replicas'), service.get('scale'))
  const replicas = count.checked(serviceDraft.shape.replicas, count.number())
  return { job: flag.flag() ?? (isAwaited || isJobMode === true), replicas, isGlobal: mode.text() === 'global' }
}

function* otherProblems(services: readonly ProjectService[]): Generator<ServiceProblem> {
  const checks = new Map(services.map(({ name, spec }) => [name, spec.container.healthCheck]))
  for (const { name, spec } of services) {
    const problem = (field: Field, message: string): ServiceProblem => ({ service: name, field, message })
    const twice = mountPathsOf(spec).find((path, index, paths) => paths.indexOf(path) !== index)
    if (twice !== undefined) yield problem('volumes', `two things are mounted at ${twice}`)
    if (Buffer.byteLength(JSON.stringify(spec)) > DRAFT_BYTES_MAX)
      yield problem(
        'name',
        `its definition is larger than ${DRAFT_BYTES_MAX} bytes; put long commands into a file of "configs"`
      )
    if (spec.pool !== undefined && spec.volumes.length > 0)
      yield problem('routes', 'a service with volumes is tied to one node, so it cannot have a pool')
    if (spec.ports.length + spec.routes.length > 0 && (spec.job || spec.networks.length === 0))
      yield problem('routes', 'a job, or a service without a network of its own, cannot have ports or routes')
    for (const { service, condition } of spec.dependsOn) {
      if (condition === 'healthy' && checks.get(service)?.command?.length === 0)
        yield problem('dependsOn', `${service} has no health check`)
    }
  }
}

/** A service may name the image that another one builds. */
function withSharedBuilds(services: readonly ProjectService[]): readonly ProjectService[] {
  const untagged = (name = ''): string => name.replace(/:latest$/, '')
  const builds = new Map<string, Build>()
  for (const { image } of services) if (image.kind === 'build') builds.set(untagged(image.tag), image)
  return services.map(({ image, ...service }) => ({
    ...service,
    image: image.kind === 'pull' ? (builds.get(untagged(image.reference)) ?? image) : image
  }))
}

function isTimeZone(timeZone: string): boolean {
  try {
    return new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone !== ''
  } catch {
    return false
  }
}

/** Only the compiler checks the time zone, because a revision must stay readable on a node that knows fewer zones. */
const knownTimeZone = z.string().max(64).refine(isTimeZone, 'expected a time zone such as Europe/Amsterdam')

/** @param isJob - whether its other keys make the service a job. A schedule does that too */
function compileJob(service: Value, isJob: boolean): Pick<ServiceDraft, 'job' | 'schedule' | 'timeoutSeconds'> {
  const keys = service.get('x-hivemind')
  const times = keys.get('schedule')
  const zone = keys.get('time_zone')
  const timeout = keys.get('timeout')
  const job = isJob || times.isGiven
  if (times.isGiven && keys.get('job').flag() === false) keys.get('job').reject('a service with a schedule is a job')
  if (zone.isGiven && !times.isGiven) zone.reject('expected it beside "schedule"')
  if (timeout.isGiven && !job) timeout.reject('only a job has a time limit; for a route, use "response_timeout"')
  const cron = times.checked(jobSchedule.shape.cron.optional(), times.text()?.trim().replace(/\s+/g, ' '))
  const timeZone = zone.checked(knownTimeZone.optional(), zone.text()) ?? 'UTC'
  const seconds = timeout.seconds()
  const timeoutSeconds = timeout.checked(jobTimeoutSeconds.optional(), seconds && Math.ceil(seconds))
  return { job, ...(cron && { schedule: { cron, timeZone } }), ...(timeoutSeconds && { timeoutSeconds }) }
}
