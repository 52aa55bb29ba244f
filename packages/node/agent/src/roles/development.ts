/**
 * What only the agent of `hivemind role dev` does. That command is its parent, and gets notices over Node's IPC
 * channel. No setting, manifest or variable turns this on, and main.ts refuses it for a data directory that has been
 * used.
 */
import type { ChildProcess } from 'node:child_process'
import type { RoleMessage } from '@hivemind/api'
import type { Role } from '@hivemind/control'
import type { FromRole } from '@hivemind/role/protocol'
import { spawnChild } from '../processes/spawn.ts'

/** packages/tools/lab/src/role-dev/dev-agent.ts reads these. */
type Notice = { readonly role: string } & (
  | { readonly type: 'message'; readonly message: RoleMessage }
  | { readonly type: 'reconciled'; readonly revision: number; readonly isPrepared?: boolean }
  | { readonly type: 'failed' }
  | { readonly type: 'report'; readonly text: string }
)

export interface DevelopmentOptions {
  /** The directory of the role that is being written. */
  readonly path: string
  /** Null without `--inspect`. */
  readonly inspectorPort: number | null
}

/**
 * The next spare process must take no processor from the role that is starting. So it starts when a role has
 * reconciled, or after this time if the code was refused or fails.
 */
const SPARE_MS = 2_000
/** Loading the stripper of types takes longer than using it. */
const WARM_UP = [
  '--disable-warning=ExperimentalWarning',
  '--import',
  'data:text/javascript,process.getBuiltinModule("node:module").stripTypeScriptTypes("const one: number = 1")'
] as const

export class Development {
  readonly #options: DevelopmentOptions
  /** `key` has the arguments with which it was started. */
  #spare: { readonly key: string; readonly child: ChildProcess } | null = null
  /** Starts the next spare; null if none is due. */
  #startDue: (() => void) | null = null
  #timer: NodeJS.Timeout | undefined

  constructor(options: DevelopmentOptions) {
    this.#options = options
  }

  /** Where the process of a role accepts a debugger. Such a role may rest, so its hangs and stalls are not detected. */
  inspectorPortOf({ source }: Pick<Role, 'source'>): number | null {
    return source.type === 'path' && source.at === this.#options.path ? this.#options.inspectorPort : null
  }

  logged(role: string, message: RoleMessage): void {
    tell({ type: 'message', role, message })
  }

  received({ id: role, prepares }: Pick<Role, 'id' | 'prepares'>, revision: number, message: FromRole): void {
    if (message.type === 'reconciled') {
      tell({ type: 'reconciled', role, revision, ...(prepares && { isPrepared: message.ready }) })
      this.#startDue?.()
    }
    if (message.type === 'failed') tell({ type: 'failed', role })
    if (message.type === 'report') tell({ type: 'report', role, text: message.text })
  }

  /**
   * A reload starts two processes in turn, of which the first only reads the manifest. This has that one waiting before
   * the save. It has loaded none of the role's code, and ends by itself with the agent.
   */
  readonly spawnAhead: typeof spawnChild = (program, args, options) => {
    const key = JSON.stringify([program, args, options])
    const spare = this.#spare
    const isUsable = spare?.key === key && (spare.child.exitCode ?? spare.child.signalCode) === null
    if (!isUsable) spare?.child.kill('SIGKILL')
    this.#spare = null
    clearTimeout(this.#timer)
    this.#startDue = () => this.#startSpare(key, program, [...WARM_UP, ...args], options)
    this.#timer = setTimeout(this.#startDue, SPARE_MS).unref()
    return isUsable ? spare.child : spawnChild(program, args, options)
  }

  /** If that fails, the next reload starts a process itself, and reports the error. */
  #startSpare(key: string, ...command: Parameters<typeof spawnChild>): void {
    this.#startDue = null
    clearTimeout(this.#timer)
    try {
      this.#spare = { key, child: spawnChild(...command).on('error', () => {}) }
    } catch {
      /* There is no spare. */
    }
  }
}

/** The callback takes the error of a parent that has ended. */
function tell(notice: Notice): void {
  process.send?.(notice, () => {})
}
