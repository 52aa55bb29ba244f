/** Builds an image with the user's podman, buildah or docker, and saves it as an archive. Runs those programs. */
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createWriteStream, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream/promises'
import { HivemindError } from '@hivemind/base'
import { type Context, type Environment, errorOf, throwIfInterrupted } from '@hivemind/command'
import type { BaseBuild, Build, BuildCache } from '@hivemind/compose'
import { fitsArchitecture, goArchitecture } from '@hivemind/contracts'
import { run } from '@hivemind/system'
import { NOT_ORDERED } from '../cluster/requests.ts'
import type { Builder } from './builder-choice.ts'

export interface BuildJob {
  readonly app: string
  readonly build: Build
  /** The name of the image in the builder's own store. */
  readonly tag: string
  /** An empty directory. */
  readonly work: string
  /** The processor of the service's nodes, if the cluster tells it. */
  readonly architecture: string | undefined
}

export interface BuiltImage {
  /** In the builder's store. Unlike the tag, it cannot move to the image of a concurrent build. */
  readonly id: string
  /** Images with the same fingerprint have the same files and configuration. */
  readonly fingerprint: string
}

const idFileOf = ({ work }: BuildJob): string => join(work, 'id')

/** Docker gets an inline Dockerfile on stdin, because its snap does not see our temporary files. */
function dockerfileOf(builder: Builder, { build, work }: BuildJob): string | undefined {
  if (build.dockerfileText === undefined) return build.dockerfile
  return builder === 'docker' ? '-' : join(work, 'Dockerfile')
}

const isNative = ({ architecture }: BuildJob): boolean => fitsArchitecture(architecture, goArchitecture(process.arch))

/** A native build names no platform unless its file does, since the option could miss the cache of earlier builds. */
function platformOf(job: BuildJob): string | undefined {
  const {
    build: { platforms = [] },
    architecture
  } = job
  if (platforms.length === 1) return platforms[0]?.text
  if (isNative(job)) return undefined
  return platforms.find(one => one.architecture === architecture)?.text ?? `linux/${architecture}`
}

/** Only the builder knows whether a build needs an emulator: a Dockerfile may just copy files, or cross-compile. */
const emulationHint = ({ architecture }: BuildJob): string =>
  `Read the build output above. The build targets ${architecture} nodes, so "exec format error" means that the ` +
  `builder cannot emulate them: install qemu-user-static where it runs, or apply from an ${architecture} machine.`

/**
 * Podman and buildah know only caches in a registry, and choose the tags themselves. @returns none for another cache
 */
function cacheOptions(builder: Builder, { direction, fields }: BuildCache): string[] {
  const text =
    builder === 'docker'
      ? Object.entries(fields)
          .map(([key, value]) => `${key}=${value}`)
          .join(',')
      : fields['type'] === 'registry' && fields['ref']?.replace(/[:@][^/]*$/, '')
  return text ? [`--cache-${direction}=${text}`] : []
}

/** With this host, a builder that misses the image cannot take one of the same name from a public registry. */
const baseTagOf = ({ app }: BuildJob, { service }: BaseBuild): string => `localhost/${app}/${service}`

/** The names are our own, so that a project's `.env` cannot set variables that steer the builder. */
const secretsOf = ({ build: { secrets = {} } }: BuildJob) =>
  Object.entries(secrets).map(([id, value], index) => ({ id, value, variable: `HIVEMIND_BUILD_SECRET_${index}` }))

/** The arguments that build the image. Pure. */
export function argumentsOf(builder: Builder, job: BuildJob, env: Environment): readonly string[] {
  const {
    build: { context, target, args, options, caches = [], bases = [] },
    tag
  } = job
  const dockerfile = dockerfileOf(builder, job)
  const platform = platformOf(job)
  return [
    'build',
    `--tag=${tag}`,
    // Cached layers make an unchanged build the same image. The format of OCI would drop its health check.
    ...(builder === 'docker' ? [] : ['--layers', '--format=docker', `--iidfile=${idFileOf(job)}`]),
    // A BuildKit outside the engine would keep the image to itself.
    ...(builder === 'docker' && env['BUILDX_BUILDER'] ? ['--load'] : []),
    ...(dockerfile === undefined ? [] : [`--file=${dockerfile}`]),
    ...(platform === undefined ? [] : [`--platform=${platform}`]),
    ...(target === undefined ? [] : [`--target=${target}`]),
    ...Object.entries(args).map(([name, value]) => `--build-arg=${name}=${value}`),
    ...secretsOf(job).map(({ id, variable }) => `--secret=id=${id},env=${variable}`),
    ...caches.flatMap(cache => cacheOptions(builder, cache)),
    ...bases.map(base => `--build-context=${base.name}=docker-image://${baseTagOf(job, base)}`),
    ...options,
    '--',
    context
  ]
}

const failure = (message: string, advice: { readonly hint?: string } = {}): HivemindError =>
  new HivemindError(errorOf('HIVE_CLI_BUILD', message, advice))

/** @throws {HivemindError} HIVE_CLI_BUILD */
export async function buildImage(context: Context, builder: Builder, job: BuildJob): Promise<BuiltImage> {
  const {
    build: { dockerfileText, bases = [] },
    tag,
    work
  } = job
  for (const base of bases) await buildImage(context, builder, { ...job, build: base.build, tag: baseTagOf(job, base) })
  if (dockerfileText !== undefined) writeFileSync(join(work, 'Dockerfile'), dockerfileText)
  const status = await runBuild(context, builder, job)
  if (status !== 0)
    throw failure(`${builder} build of ${tag} ended with ${status}`, isNative(job) ? {} : { hint: emulationHint(job) })
  if (builder === 'docker') return await inspectWithDocker(tag, context.io.env)
  const id = readFileSync(idFileOf(job), 'utf8').trim().replace('sha256:', '')
  return { id, fingerprint: id }
}

/** A cache must not prevent a build, as on a laptop that cannot write to the cache of CI. */
async function runBuild(context: Context, builder: Builder, job: BuildJob): Promise<unknown> {
  const { io, progress } = context
  const { caches = [], ...uncached } = job.build
  const usable = caches.flatMap(cache => cacheOptions(builder, cache))
  if (usable.length < caches.length) progress.hint(`${builder} supports only registry caches`)
  const env = { ...io.env, ...Object.fromEntries(secretsOf(job).map(({ variable, value }) => [variable, value])) }
  const status = await runShown(context, builder, argumentsOf(builder, job, env), {
    env,
    stdin: job.build.dockerfileText
  })
  if (status === 0 || usable.length === 0) return status
  progress.hint('the build failed; retrying without cache_from and cache_to')
  return await runBuild(context, builder, { ...job, build: uncached })
}

/** Docker's id is no fingerprint, because it may also cover the time and the provenance of the build. */
async function inspectWithDocker(tag: string, env: Environment): Promise<BuiltImage> {
  const format = '--format={{.Id}} {{.Architecture}} {{json .RootFS}} {{json .Config}}'
  const { stdout } = await run('docker', ['image', 'inspect', format, '--', tag], { env }).catch((error: Error) => {
    throw failure(error.message)
  })
  const [id = '', ...content] = stdout.split(' ')
  return { id, fingerprint: hash('sha256', content.join(' ')) }
}

/** @returns the path of the archive @throws {HivemindError} HIVE_CLI_BUILD */
export async function saveImage(context: Context, builder: Builder, id: string, work: string): Promise<string> {
  const archive = join(work, 'image.tar')
  const words = {
    buildah: ['push', '--quiet', '--', id, `docker-archive:${archive}`],
    podman: ['save', `--output=${archive}`, '--', id],
    docker: ['save', '--', id] // Docker's snap has a /tmp of its own, so it cannot write our file.
  }[builder]
  const stdout = builder === 'docker' ? { stdoutFile: archive } : {}
  const status = await runShown(context, builder, words, { env: context.io.env, ...stdout })
  if (status !== 0) throw failure(`${builder} ${words[0]} of ${id} ended with ${status}`)
  return archive
}

interface ShownOptions {
  readonly env: Environment
  readonly stdin?: string | undefined
  readonly stdoutFile?: string
}

/** A build takes minutes, so its lines are shown as they come. @returns its exit code, signal or error */
async function runShown(
  { io, progress }: Context,
  program: string,
  words: readonly string[],
  { env, stdin, stdoutFile }: ShownOptions
): Promise<unknown> {
  const { spawn } = process.getBuiltinModule('node:child_process')
  const child = spawn(program, words, { env, signal: io.stop })
  child.stdin.on('error', () => {}).end(stdin) // The exit code says why it has not read its input.
  for (const stream of stdoutFile === undefined ? [child.stdout, child.stderr] : [child.stderr])
    createInterface(stream).on('line', line => progress.hint(`  ${line}`))
  const written = stdoutFile === undefined ? null : pipeline(child.stdout, createWriteStream(stdoutFile))
  const status = await Promise.all([once(child, 'close'), written]).then(
    ([[code, signal]]) => code ?? signal,
    (error: Error) => error.message
  )
  throwIfInterrupted(io.stop, NOT_ORDERED)
  return status
}
