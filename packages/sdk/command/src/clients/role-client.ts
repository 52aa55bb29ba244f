/**
 * What a shipped role adds to the command line. A role's package exports a `RoleClient` as `./client`, and the command
 * line finds all of them in one generated list, so it names no role itself.
 *
 * Most commands of a role need no client: the role declares them, and its process answers them. A client is for work
 * that must happen on the user's machine, such as reading files, following a rollout, or coping with an older agent.
 */
import { type ExitCode, invariant } from '@hivemind/base'
import type { AnyCommand } from '../command.ts'
import type { Context } from '../context.ts'
import type { sendCommand } from '../roles/requests.ts'
import type { Extensions } from './extensions.ts'

/** Every command line loads every `RoleClient`. So a client imports nothing at once, and each part when it is used. */
type Lazy<Part> = () => Promise<Part>

/** A command with any table of options. */
type ClientCommand = Omit<AnyCommand, 'run'> & { readonly run: (given: never, context: Context) => Promise<ExitCode> }

export interface RoleClient {
  /** Commands that run in the client, by their names. */
  readonly commands?: Readonly<Record<string, (core: CoreServices) => Promise<ClientCommand>>>
  /**
   * Changes to commands that the role declares and answers itself, by `ROLE ASK`. They also apply where a team runs its
   * own copy of the role under the same name.
   */
  readonly overrides?: Readonly<Record<string, CommandOverride>>
  /** The role's part of commands of the core, such as its checks in `doctor`. */
  readonly extends?: { readonly [Point in keyof Extensions]?: Lazy<Extensions[Point]> }
  /** Rewrites the operands of all shipped commands that begin with a word, whichever role answers them. */
  readonly operands?: Readonly<Record<string, Lazy<(command: AnyCommand, given: readonly string[]) => string[]>>>
  /** Matches the names of secrets that the role creates itself. `export` does not list them as needed. */
  readonly generatedSecrets?: RegExp
}

export interface CommandOverride {
  /** A flag that makes a harmless command dangerous, so that the user must confirm: "This will ACTION". */
  readonly riskyFlag?: { readonly flag: string; readonly action: string }
  /** Whether a script must confirm the command with `--yes`. Otherwise only a terminal is asked. */
  readonly needsYes?: boolean
  /** For a command whose purpose can be a loss. If there is one, it needs `--yes`: "This will RESULT". */
  readonly findLoss?: (context: Context, input: Readonly<Record<string, unknown>>) => Promise<string | null>
  /** Replaces the way in which the command is sent to its role. */
  readonly send?: typeof sendCommand
  /** Offers `-o csv`, with these fields of the answer. The first one is the name of the row. */
  readonly csvColumns?: (input: Readonly<Record<string, unknown>>) => readonly string[]
}

/** What the command line offers to the commands of a client. */
export interface CoreServices {
  /** Plans and applies the configuration of a cluster, with the sections of all roles. */
  readonly configuration: Lazy<
    Record<
      'planConfiguration' | 'applyConfiguration',
      (context: Context, options: ConfigurationOptions) => Promise<ExitCode>
    >
  >
}

export interface ConfigurationOptions {
  readonly files: readonly string[]
  readonly prune: boolean
  readonly yes?: boolean
  readonly reason?: string | undefined
}

/** The clients of all shipped roles, as the command line consults them. */
export class RoleClients {
  readonly #clients: readonly RoleClient[]

  constructor(clients: readonly RoleClient[]) {
    this.#clients = clients
  }

  /** A loader for each command. The parser passes a command only the options of its own table, so the cast is safe. */
  commands(core: CoreServices): Readonly<Record<string, Lazy<AnyCommand>>> {
    return Object.fromEntries(
      this.#clients
        .flatMap(({ commands = {} }) => Object.entries(commands))
        .map(([name, load]) => [name, async () => (await load(core)) as AnyCommand])
    )
  }

  overrideOf(role: string, ask: string): CommandOverride | undefined {
    return this.#clients.flatMap(({ overrides }) => overrides?.[`${role} ${ask}`] ?? [])[0]
  }

  async operandsFor(command: AnyCommand, given: readonly string[]): Promise<readonly string[]> {
    const [word = ''] = command.name.split(' ')
    const [load] = this.#clients.flatMap(({ operands }) => operands?.[word] ?? [])
    return load === undefined ? given : (await load())(command, given)
  }

  /** Load what all roles add at one point, in the order of the list. */
  async extensionsOf<Point extends keyof Extensions>(point: Point): Promise<ReadonlyArray<Extensions[Point]>> {
    const extensions: Array<Extensions[Point]> = []
    for (const { extends: loaders = {} } of this.#clients) {
      const load = loaders[point]
      if (load !== undefined) extensions.push(await load())
    }
    return extensions
  }

  /** Load the extension of a point that exactly one role implements. */
  async soleExtensionOf<Point extends keyof Extensions>(point: Point): Promise<Extensions[Point]> {
    const [extension, ...others] = await this.extensionsOf(point)
    invariant(extension !== undefined && others.length === 0, `exactly one role must extend "${point}"`)
    return extension
  }

  isGeneratedSecret(name: string): boolean {
    return this.#clients.some(({ generatedSecrets }) => generatedSecrets?.test(name))
  }
}
