/** How a role declares a program that the agent runs for it, such as a web server. */
import { HivemindError } from '@hivemind/base'
import * as z from 'zod'
import type { Context } from '../context/context.ts'
import { outlives, PROGRAMS_MAX, type ProgramSpec, programSpec, stop } from '../context/programs.ts'
import { errorOf } from '../errors.ts'
import { describeIssue, type ManifestInput } from '../manifest/manifest.ts'
import { type ProcessInput, processName } from '../manifest/process-template.ts'

/** What does not depend on the settings of the role. */
const lifecycle = z.strictObject({ outlives, stop })

/** A program that a role runs while it works on a node. */
export interface ProgramInput<Config> {
  /** Tells it apart from templates for `hivemind process add`. */
  readonly lifetime: 'role'
  /**
   * Program and arguments. It starts without a shell, in the directory and under the account of the role, and must stay
   * in the foreground.
   */
  readonly command: readonly string[] | ((given: Given<Config>) => readonly string[])
  readonly environment?: Readonly<Record<string, string>>
  /** Its ports by name; 0 for any free one. It also gets them as environment variables such as `PORT_HTTP`. */
  readonly ports?: Ports | ((config: Config) => Ports)
  /**
   * The name of a port that accepts connections once it is ready, or a function that returns true then. By default it
   * is ready after running for half a second.
   */
  readonly ready?: string | ((context: Context<Config>) => Promise<boolean> | boolean)
  /**
   * It keeps running when the role is released for one of these reasons: `updating` the role, `stopping` the agent, or
   * `degraded`. The next version of the role, or of the agent, continues with it. Not for a role with a lease, whose
   * programs end with its process.
   */
  readonly outlives?: z.input<typeof outlives>
  /** Signal that stops it, SIGTERM by default, and the time until it is killed, 10,000 ms by default. */
  readonly stop?: z.input<typeof stop>
}
type Ports = Readonly<Record<string, number>>
interface Given<Config> {
  readonly config: Config
  readonly ports: Ports
}

/** A program as the runner uses it. */
export interface Program {
  readonly specOf: (config: unknown, ports: Ports) => ProgramSpec
  /** Desired ports; 0 for any free one. */
  readonly portsOf: (config: unknown) => Ports
  readonly isReady: ((context: Context<unknown>) => Promise<boolean>) | null
}

type Declared<Config> = Readonly<Record<string, ProcessInput | ProgramInput<Config>>>

interface Separated {
  readonly templates: ReadonlyArray<ProcessInput & { readonly name: string }>
  readonly programs?: Readonly<Record<string, Program>>
}

/**
 * Separate the programs of a role from its templates for `hivemind process add`.
 *
 * @param role - one with a lease has no programs that go on without it
 * @throws {HivemindError} HIVE_ROLE_MANIFEST
 */
export function separatePrograms<Config>(
  processes: Declared<Config>,
  { holders, degraded }: Pick<ManifestInput, 'holders' | 'degraded'>
): Separated {
  const hasLease = holders !== 'every' && degraded !== 'continue'
  const templates: Array<ProcessInput & { readonly name: string }> = []
  const programs: Record<string, Program> = {}
  for (const [name, one] of Object.entries(processes)) {
    if (!('lifetime' in one)) templates.push({ ...one, name })
    else if (hasLease && (one.outlives ?? []).length > 0)
      throw manifestError(name, 'outlives: not allowed in a role with a lease, whose programs stop when the role does')
    else programs[read(processName, name, name)] = programOf(name, one)
  }
  const count = Object.keys(programs).length
  if (count > PROGRAMS_MAX)
    throw new HivemindError(errorOf('HIVE_ROLE_MANIFEST', `processes: ${count} programs, at most ${PROGRAMS_MAX}`))
  return count === 0 ? { templates } : { templates, programs }
}

const manifestError = (name: string, problem: string): HivemindError =>
  new HivemindError(errorOf('HIVE_ROLE_MANIFEST', `processes.${name}.${problem}`))

function read<Value>(schema: z.ZodType<Value>, name: string, value: unknown): Value {
  const { data, error } = schema.safeParse(value)
  if (error !== undefined) throw manifestError(name, describeIssue(error))
  return data as Value
}

function programOf<Config>(
  name: string,
  { command, environment = {}, ports = {}, ready, outlives, stop }: ProgramInput<Config>
): Program {
  const fixed = read(lifecycle, name, { outlives, stop })
  const readyPortOf = (given: Ports): number | null => {
    if (typeof ready !== 'string') return null
    const port = given[ready]
    if (port !== undefined) return port
    throw manifestError(name, `ready: there is no port "${ready}", only ${Object.keys(given).join(', ') || 'none'}`)
  }
  return {
    portsOf: config => (typeof ports === 'function' ? ports(config as Config) : ports),
    specOf: (config, given) =>
      read(programSpec, name, {
        command: typeof command === 'function' ? command({ config: config as Config, ports: given }) : command,
        environment,
        ports: given,
        readyPort: readyPortOf(given),
        ...fixed
      }),
    isReady: typeof ready === 'function' ? async context => await ready(context as Context<Config>) : null
  }
}
