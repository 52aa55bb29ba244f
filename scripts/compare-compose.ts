/**
 * Reads every Compose project below a folder as `hivemind app check` does, and compares the result with that of
 * `docker-compose config`, which needs no engine. Exits with 1 if they differ, or if fewer than 85 % pass.
 *
 *   npm run compare:compose -- FOLDER [PATH-OF-DOCKER-COMPOSE]
 *
 * bench/README.md says which projects the published figure counts.
 */
import { spawnSync } from 'node:child_process'
import { globSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, posix, relative, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { formatRemark, type Project, type ProjectService, RefusedFile, readProject } from '@hivemind/compose'

const PASSING_MIN = 0.85

interface DockerService {
  image?: string
  build?: { context: string; dockerfile?: string; target?: string; args?: Record<string, string> }
  command?: string[] | null
  entrypoint?: string[] | null
  environment?: Record<string, string | null>
  healthcheck?: { test?: string[]; disable?: boolean; interval?: string; timeout?: string; retries?: number }
  depends_on?: Record<string, { condition: string }>
  networks?: Record<string, unknown>
  ports?: Array<{ host_ip?: string; published?: string; target: number; protocol: string }>
  volumes?: Array<{ type: string; source?: string; target: string; read_only?: boolean }>
  secrets?: Array<{ source: string; target?: string }>
  deploy?: { replicas?: number; resources?: { limits?: { memory?: string } } }
  user?: string
  working_dir?: string
  stop_signal?: string
  stop_grace_period?: string
  restart?: string
  mem_limit?: string
  scale?: number
  cap_add?: string[]
  privileged?: boolean
}
interface DockerProject {
  name: string
  services: Record<string, DockerService>
  secrets?: Record<string, { file?: string }>
  volumes?: Record<string, { name: string; external?: boolean }>
}

/** For each thing: what we have read, and what Docker has. */
type Pairs = Record<string, readonly [unknown, unknown]>

const label = (name: string): string => name.toLowerCase().replace(/[._]/g, '-')
const sorted = (texts: readonly string[]): string[] => [...new Set(texts)].sort()

/** Go prints durations in this form. */
function seconds(text: string | undefined): number | undefined {
  const parts = /^(?:(\d+)h)?(?:(\d+)m(?!s))?(?:([\d.]+)s)?(?:([\d.]+)ms)?$/.exec(text ?? '') ?? []
  return [3_600, 60, 1, 0.001].reduce((sum, unit, index) => sum + unit * Number(parts[index + 1] ?? 0), 0) || undefined
}

function programPairs({ spec, private: { environment } }: ProjectService, theirs: DockerService): Pairs {
  const { container: ours, job, replicas } = spec
  const { test = [], disable, interval, timeout, retries } = theirs.healthcheck ?? {}
  const [form, ...words] = disable === true ? ['NONE'] : test
  const check = ours.healthCheck ?? {}
  const memory = theirs.deploy?.resources?.limits?.memory ?? theirs.mem_limit
  return {
    command: [ours.command ?? [], theirs.command ?? []],
    entrypoint: [ours.entrypoint, theirs.entrypoint ?? undefined],
    environment: [
      environment,
      Object.fromEntries(Object.entries(theirs.environment ?? {}).filter(([, v]) => v !== null))
    ],
    user: [
      [ours.runAs, ours.workdir, ours.stopSignal],
      [theirs.user, theirs.working_dir, theirs.stop_signal]
    ],
    grace: [ours.stopSeconds, Math.ceil(seconds(theirs.stop_grace_period ?? '10s') ?? 1)],
    restart: [
      job || ours.restartPolicy,
      job || (theirs.restart ?? 'on-failure').replace('unless-stopped', 'always').split(':')[0]
    ],
    test: [check.command, form && (form === 'CMD-SHELL' ? ['/bin/sh', '-c', ...words] : words)],
    timing: [
      [check.intervalSeconds, check.timeoutSeconds, check.retries],
      [seconds(interval), seconds(timeout), retries]
    ],
    memory: [ours.memoryMiB, memory && Math.ceil(Number(memory) / 2 ** 20)],
    replicas: [replicas, theirs.deploy?.replicas ?? theirs.scale ?? 1],
    rights: [
      [spec.rights?.privileged, spec.rights?.capAdd],
      [theirs.privileged, theirs.cap_add]
    ]
  }
}

function imagePairs({ image }: ProjectService, { build, image: reference }: DockerService): Pairs {
  if (image.kind === 'pull') return { image: [image.reference, build ?? reference] }
  if (build === undefined) return { image: [image.tag?.replace(/:latest$/, ''), reference?.replace(/:latest$/, '')] }
  const inContext = (name: string | undefined): string => resolve(build.context, name ?? 'Dockerfile').toLowerCase()
  return {
    build: [
      [image.context, image.target, image.args],
      [build.context, build.target, build.args ?? {}]
    ],
    dockerfile: [inContext(image.dockerfile), inContext(build.dockerfile)]
  }
}

function linkPairs({ spec }: ProjectService, theirs: DockerService): Pairs {
  const published = (theirs.ports ?? []).filter(port => port.published && !/^(127\.|::1)/.test(port.host_ip ?? ''))
  return {
    ports: [
      sorted([
        ...spec.ports.map(port => `${port.published}:${port.target}/${port.protocol ?? 'tcp'}`),
        ...spec.routes.map(({ port }) => `80:${port}/tcp`)
      ]),
      sorted(published.map(port => `${port.published?.split('-')[0]}:${port.target}/${port.protocol}`))
    ],
    dependencies: [
      sorted(spec.dependsOn.map(({ service, condition }) => `${service} ${condition}`)),
      sorted(
        Object.entries(theirs.depends_on ?? {}).map(([name, one]) => `${label(name)} ${one.condition.split('_')[1]}`)
      )
    ],
    networks: [sorted(spec.networks.map(({ name }) => name)), sorted(Object.keys(theirs.networks ?? {}).map(label))]
  }
}

function filePairs(ours: ProjectService, theirs: DockerService, { secrets = {}, volumes = {} }: DockerProject): Pairs {
  const { spec, pack } = ours
  const sourceAt = (path: string, type: string, source = ''): readonly [unknown, unknown] => {
    const [volume, file, host] = [spec.volumes, spec.files, spec.rights?.hostPaths ?? []].map(mounts =>
      mounts.findIndex(mount => mount.path === path)
    ) as [number, number, number]
    if (file >= 0) return [[pack[file]?.from, spec.files[file]?.readOnly], realpathSync(source)]
    if (host >= 0)
      return [[spec.rights?.hostPaths?.[host]?.source, spec.rights?.hostPaths?.[host]?.readOnly], resolve(source)]
    // We name the volumes that have no name, and those that stand for a missing folder.
    const { name, readOnly, external } = spec.volumes[volume] ?? {}
    if (volumes[source]?.external) return [[external && name, readOnly], volumes[source].name]
    return [[name, readOnly], type === 'volume' && source !== '' ? source : (name ?? 'a volume')]
  }
  const mounts = (theirs.volumes ?? [])
    .filter(({ type }) => type !== 'tmpfs')
    .map(mount => {
      const [own, source] = sourceAt(posix.resolve(mount.target), mount.type, mount.source)
      return [`mount ${mount.target}`, [own, [source, mount.read_only ?? false]]]
    })
  const contents = (theirs.secrets ?? []).map(({ source, target }) => {
    const { name = '' } =
      spec.secrets.find(({ path }) => path === posix.resolve('/run/secrets', target ?? source)) ?? {}
    const file = secrets[source]?.file
    return [`secret ${source}`, file ? [ours.private.secrets[name], readFileSync(file, 'base64')] : [name, source]]
  })
  return Object.fromEntries([...mounts, ...contents])
}

function differences(ours: Project, theirs: DockerProject): string[] {
  const services = new Map(Object.entries(theirs.services).map(([name, service]) => [label(name), service]))
  const names: Pairs = {
    name: [ours.name, label(theirs.name)],
    services: [sorted(ours.services.map(({ name }) => name)), sorted([...services.keys()])]
  }
  const pairs = ours.services.flatMap(service =>
    [programPairs, imagePairs, linkPairs, filePairs].flatMap(pairsOf =>
      Object.entries(pairsOf(service, services.get(service.name) ?? {}, theirs)).map(
        ([key, pair]) => [`${service.name}: ${key}`, pair] as const
      )
    )
  )
  return [...Object.entries(names), ...pairs]
    .filter(([, [own, other]]) => !isDeepStrictEqual(own, other))
    .map(([key, [own, other]]) => `${key}: we read ${JSON.stringify(own)}, Docker ${JSON.stringify(other)}`)
}

/** @returns its error message if it refuses the project */
function askDocker(program: string, directory: string, env: Record<string, string>): DockerProject | string {
  const { status, stdout, stderr, error } = spawnSync(program, ['config', '--format', 'json'], {
    cwd: directory,
    env,
    encoding: 'utf8'
  })
  if (error !== undefined) throw error
  // It prints a file that could be read again, so each dollar sign is doubled.
  return status === 0 ? JSON.parse(stdout.replaceAll('$$', '$')) : (stderr.trim().split('\n').at(-1) ?? '')
}

function askUs(directory: string, environment: Record<string, string>): Project | RefusedFile {
  try {
    return readProject({ directory, environment })
  } catch (error) {
    if (error instanceof RefusedFile) return error
    throw error
  }
}

const [folder, program = 'docker-compose'] = process.argv.slice(2)
if (folder === undefined) throw new Error('usage: npm run compare:compose -- FOLDER [PATH-OF-DOCKER-COMPOSE]')
const files = globSync('**/{,docker-}compose.{yml,yaml}', { cwd: folder })
const directories = sorted(files.map(file => resolve(folder, dirname(file))))
const counts = { projects: directories.length, passed: 0, different: 0, refusedByDockerToo: 0 }
for (const directory of directories) {
  const environment = { PATH: process.env['PATH'] ?? '', HOME: process.env['HOME'] ?? '', PWD: directory }
  const ours = askUs(directory, environment)
  const theirs = askDocker(program, directory, environment)
  const isRefused = ours instanceof RefusedFile
  const docker = typeof theirs === 'string' ? [`Docker refuses it: ${theirs}`] : []
  const lines = isRefused
    ? [...ours.reasons.map(formatRemark), ...docker]
    : typeof theirs === 'string'
      ? docker
      : differences(ours, theirs)
  counts.passed += Number(!isRefused)
  counts.different += Number(!isRefused && lines.length > 0)
  counts.refusedByDockerToo += Number(isRefused && docker.length > 0)
  const verdict = isRefused ? 'refused' : lines.length > 0 ? 'differs' : 'agrees'
  console.log([`${verdict.padEnd(8)}${relative(folder, directory)}`, ...lines].join('\n          '))
}
console.log(
  `${counts.passed} of ${counts.projects} pass, and ${counts.different} of these differ from Docker; ` +
    `it refuses ${counts.refusedByDockerToo} of the others too`
)
process.exitCode = counts.different === 0 && counts.passed >= PASSING_MIN * counts.projects ? 0 : 1
