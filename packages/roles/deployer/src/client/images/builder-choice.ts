/** Chooses the program that builds the images of a project. Runs docker, podman and buildah. */
import { HivemindError } from '@hivemind/base'
import { type Environment, errorOf } from '@hivemind/command'
import { findProgram, run } from '@hivemind/system'

/** In the order of preference: Dockerfiles are written for Docker, and the others lag behind it. */
export const BUILDERS = ['docker', 'podman', 'buildah'] as const
export type Builder = (typeof BUILDERS)[number]

const PROBE_MS = 10_000

/** @throws {HivemindError} HIVE_CLI_PROGRAM if there is none */
export function installedBuilders(wanted: string | undefined, env: Environment): readonly [Builder, ...Builder[]] {
  const candidates = BUILDERS.filter(name => wanted === undefined || name === wanted)
  const [first, ...others] = candidates.filter(name => findProgram(name, env['PATH'] ?? '') !== undefined)
  if (first !== undefined) return [first, ...others]
  throw new HivemindError(errorOf('HIVE_CLI_PROGRAM', `"build" needs ${candidates.join(' or ')} on this machine`))
}

/** @returns undefined if the program fails */
const probe = async (builder: Builder, words: readonly string[], env: Environment): Promise<string | undefined> =>
  await run(builder, words, { env, timeoutMs: PROBE_MS }).then(
    ({ stdout }) => stdout,
    () => undefined
  )

/** A `docker` may lack BuildKit or an engine, or be a script that starts podman. */
async function dockerWorks(env: Environment): Promise<boolean> {
  const plugin = (await probe('docker', ['buildx', 'version'], env)) ?? ''
  return plugin.includes('buildx') && (await probe('docker', ['version'], env)) !== undefined
}

/**
 * A builder that has built the project before comes first. Another one would make other images of the same files, and
 * so restart the services.
 *
 * @param tags - the names of the project's images in the store of a builder
 * @throws {HivemindError} HIVE_CLI_PROGRAM
 */
export async function chooseBuilder(
  wanted: string | undefined,
  tags: readonly string[],
  env: Environment
): Promise<Builder> {
  const [first, second, ...others] = installedBuilders(wanted, env)
  if (second === undefined) return first
  const working =
    first === 'docker' && !(await dockerWorks(env))
      ? ([second, ...others] as const)
      : ([first, second, ...others] as const)
  // An image in Docker proves least, because `docker compose build` gives its own the same name.
  for (const builder of working.filter(name => name !== 'docker')) {
    for (const tag of tags)
      if ((await probe(builder, ['inspect', '--type=image', '--', tag], env)) !== undefined) return builder
  }
  return working[0]
}
