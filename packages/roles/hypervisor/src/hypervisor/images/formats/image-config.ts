/** What an image says about its containers. Pure. See https://github.com/opencontainers/image-spec, config.md */
import * as z from 'zod'

const list = z
  .array(z.string())
  .nullish()
  .transform(value => value ?? [])
const text = z
  .string()
  .nullish()
  .transform(value => value ?? '')

const keys = z
  .record(z.string(), z.unknown())
  .nullish()
  .transform(value => Object.keys(value ?? {}))
const number = z
  .number()
  .min(0)
  .nullish()
  .transform(value => value ?? 0)

const settings = z.object({
  User: text,
  Env: list,
  Entrypoint: list,
  Cmd: list,
  WorkingDir: text,
  StopSignal: text,
  Volumes: keys.catch([]),
  ExposedPorts: keys.catch([]),
  // Docker's addition, with times in nanoseconds.
  Healthcheck: z
    .object({ Test: list, Interval: number, Timeout: number, StartPeriod: number, Retries: number })
    .nullish()
    .catch(null)
})
const configFile = z.object({ config: settings.nullish() })

/** What runs in a container, unless its guest says something else. */
export interface ImageConfig {
  readonly entrypoint: readonly string[]
  readonly command: readonly string[]
  /** `NAME=value` */
  readonly environment: readonly string[]
  readonly directory: string
  /** Name or number, with or without a group: `www-data:1000`. */
  readonly user: string
  /** Empty for SIGTERM. */
  readonly stopSignal: string
  /** Directories in which the container keeps data. Like all fields here, they are untrusted. */
  readonly volumes: readonly string[]
  /** `80/tcp` */
  readonly ports: readonly string[]
  readonly healthCheck: HealthCheck | null
}

/** A command that exits with 0 while the container works. */
export interface HealthCheck {
  readonly command: readonly string[]
  readonly intervalMs: number
  readonly timeoutMs: number
  /** Failures in this time after the start do not count. */
  readonly startMs: number
  readonly retries: number
}

/** The configuration of a plain archive of files, which has none of its own. */
export const NO_CONFIG: ImageConfig = {
  entrypoint: [],
  command: [],
  environment: [],
  directory: '',
  user: '',
  stopSignal: '',
  volumes: [],
  ports: [],
  healthCheck: null
}

/** @throws when no container could start with it */
export function readImageConfig(json: unknown): ImageConfig {
  const { data, error } = configFile.safeParse(json)
  if (data === undefined)
    throw new Error(`the configuration of the image is not valid: ${z.prettifyError(error).slice(0, 200)}`)
  const { config } = data
  if (config === undefined || config === null) return NO_CONFIG
  const { Entrypoint, Cmd, Env, WorkingDir, User, StopSignal, Volumes, ExposedPorts, Healthcheck } = config
  return {
    entrypoint: Entrypoint,
    command: Cmd,
    environment: Env,
    directory: WorkingDir,
    user: User,
    stopSignal: StopSignal,
    volumes: Volumes,
    ports: ExposedPorts,
    healthCheck: readHealthCheck(Healthcheck)
  }
}

/** Missing values get the defaults of Docker. */
function readHealthCheck(check: z.output<typeof settings>['Healthcheck']): HealthCheck | null {
  if (check === undefined || check === null) return null
  const {
    Test: [form, ...words],
    Interval,
    Timeout,
    StartPeriod,
    Retries
  } = check
  if ((form !== 'CMD' && form !== 'CMD-SHELL') || words.length === 0) return null
  return {
    command: form === 'CMD' ? words : ['/bin/sh', '-c', words.join(' ')],
    intervalMs: Interval / 1e6 || 30_000,
    timeoutMs: Timeout / 1e6 || 30_000,
    startMs: StartPeriod / 1e6,
    retries: Retries || 3
  }
}
