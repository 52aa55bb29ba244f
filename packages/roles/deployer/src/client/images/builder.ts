/** Builds an image with the user's podman, buildah or docker, and saves it as an archive. Runs those programs. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf, throwIfInterrupted } from '@hivemind/command'
import type { Build } from '@hivemind/compose'
import { fitsArchitecture, goArchitecture } from '@hivemind/contracts'
import { findProgram } from '@hivemind/system'
import { NOT_ORDERED } from '../cluster/requests.ts'

/** In the order of preference: a docker may be a client without an engine, and the others need none. */
export const BUILDERS = ['podman', 'buildah', 'docker'] as const
export type Builder = typeof BUILDERS[number]

export interface BuildJob {
  readonly build: Build
  /** The name of the image in the builder's own store. */
  readonly tag: string
  /** An empty directory. */
  readonly work: string
  /** The processor of the service's nodes, if the cluster tells it. */
  readonly architecture: string | undefined
}

/** @throws {HivemindError} HIVE_CLI_PROGRAM */
export function chooseBuilder (wanted: string | undefined, path = ''): Builder {
  const candidates = BUILDERS.filter(name => wanted === undefined || name === wanted)
  const found = candidates.find(name => findProgram(name, path) !== undefined)
  if (found !== undefined) return found
  throw new HivemindError(errorOf('HIVE_CLI_PROGRAM', `"build" needs ${candidates.join(' or ')} on this machine`))
}

const archiveOf = ({ work }: BuildJob): string => join(work, 'image.tar')
const dockerfileOf = ({ build, work }: BuildJob): string | undefined =>
  build.dockerfileText === undefined ? build.dockerfile : join(work, 'Dockerfile')

const isNative = ({ architecture }: BuildJob): boolean => fitsArchitecture(architecture, goArchitecture(process.arch))

/** A native build names no platform unless its file does, since the option could miss the cache of earlier builds. */
function platformOf (job: BuildJob): string | undefined {
  const { build: { platforms = [] }, architecture } = job
  if (platforms.length === 1) return platforms[0]?.text
  if (isNative(job)) return undefined
  return platforms.find(one => one.architecture === architecture)?.text ?? `linux/${architecture}`
}

/** Only the builder knows whether a build needs an emulator: a Dockerfile may just copy files, or cross-compile. */
const emulationHint = ({ architecture }: BuildJob): string =>
  `Read the output of the build above. It is for ${architecture} nodes, so "exec format error" means that the builder ` +
  `cannot emulate them: install qemu-user-static where it runs, or apply from an ${architecture} machine.`

/** The arguments that build the image, and those that save it. Pure. */
export function argumentsOf (builder: Builder, job: BuildJob): ReadonlyArray<readonly string[]> {
  const { build: { context, target, args, options }, tag } = job
  const [dockerfile, platform] = [dockerfileOf(job), platformOf(job)]
  const build = [
    'build', `--tag=${tag}`,
    // Cached layers make an unchanged build the same image. The format of OCI would drop its health check.
    ...builder === 'docker' ? [] : ['--layers', '--format=docker'],
    ...dockerfile === undefined ? [] : [`--file=${dockerfile}`],
    ...platform === undefined ? [] : [`--platform=${platform}`],
    ...target === undefined ? [] : [`--target=${target}`],
    ...Object.entries(args).map(([name, value]) => `--build-arg=${name}=${value}`),
    ...options, '--', context
  ]
  const save = builder === 'buildah'
    ? ['push', '--quiet', '--', tag, `docker-archive:${archiveOf(job)}`]
    : ['save', `--output=${archiveOf(job)}`, '--', tag]
  return [build, save]
}

/** @returns the path of the archive @throws {HivemindError} HIVE_CLI_BUILD */
export async function buildImage (context: Context, builder: Builder, job: BuildJob): Promise<string> {
  const { build: { dockerfileText }, tag, work } = job
  if (dockerfileText !== undefined) writeFileSync(join(work, 'Dockerfile'), dockerfileText)
  for (const words of argumentsOf(builder, job)) {
    const status = await runShown(context, builder, words)
    throwIfInterrupted(context.io.stop, NOT_ORDERED)
    if (status === 0) continue
    const advice = isNative(job) ? {} : { hint: emulationHint(job) }
    throw new HivemindError(errorOf('HIVE_CLI_BUILD', `${builder} ${words[0]} of ${tag} ended with ${status}`, advice))
  }
  return archiveOf(job)
}

/** A build takes minutes, so its lines are shown as they come. @returns its exit code, signal or error */
async function runShown ({ io, progress }: Context, program: string, words: readonly string[]): Promise<unknown> {
  const { spawn } = process.getBuiltinModule('node:child_process')
  const child = spawn(program, words, { env: io.env, signal: io.stop, stdio: ['ignore', 'pipe', 'pipe'] })
  for (const stream of [child.stdout, child.stderr])
    createInterface(stream).on('line', line => progress.hint(`  ${line}`))
  return await once(child, 'close').then(([code, signal]) => code ?? signal, (error: Error) => error.message)
}
