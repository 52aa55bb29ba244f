/** Asks: the requests that a role answers, and the errors with which it ends them. */
import { coversApp, EXIT, HivemindError, type TokenScope } from '@hivemind/base'
import type { z } from 'zod'
import type { Context } from '../context/context.ts'
import { errorOf } from '../errors.ts'
import type { PermissionOptions } from './permissions.ts'

export interface Caller {
  /** As the log names it, such as `person:ann@b`; empty for the agent itself. */
  readonly author: string
  /** Whether it could send this ask if that needed an admin. */
  readonly isAdmin: boolean
  /** Set for a token with the permission `deployer`, which reaches only asks with `scoped`. */
  readonly scope?: TokenScope | undefined
}

/** What an ask works with. Its writes carry the caller's reason. */
export interface AskContext<Config, View = unknown> extends Context<Config, View> {
  /** For a right that depends on the state, and for a record of who ordered something. */
  readonly caller: Caller
  /** Whether the caller gave `--dry-run`. Writes are then checked and not made, and broadcasts are not sent. */
  readonly dryRun: boolean
  /**
   * False while an ask with `fromLog` is answered in place of a holder that is down. Then `reconcile` has not run in
   * this process, and facts of nodes may be missing from the view.
   */
  readonly isHolder: boolean
}

export interface AskOptions<Input = never> extends PermissionOptions<Input> {
  /** Whether it changes nothing, so that callers with read access may use it. */
  readonly reads?: boolean
  /** Whether it is about the node that answers, so that no agent sends it to a node that the caller did not name. */
  readonly local?: boolean
  /** Whether it can be answered from the view, `resources.find` and `history` alone, and so while no holder answers. */
  readonly fromLog?: boolean
  /** Whether it changes nothing if `context.dryRun` is set. Without it, `--dry-run` is refused. */
  readonly dryRun?: boolean
  /**
   * An ask that changes something is in the audit log with its caller, and without its input. A function says what it
   * is about, such as a name, and nothing secret. False leaves it out, for keystrokes and the like.
   */
  readonly audit?: false | ((input: Input) => string)
}

/** A request that the role answers on its node: `hivemind role ask`. */
export interface Ask<Config = unknown, View = unknown> extends AskOptions {
  readonly input: z.ZodType
  readonly reads: boolean
  readonly answer: (input: never, context: AskContext<Config, View>) => unknown
}

/** An ask is also its function. TypeScript then infers the role's settings and view before it checks the ask. */
export interface CallableAsk<Config, View> extends Ask<Config, View> {
  (input: never, context: AskContext<Config, View>): unknown
}

/**
 * Define a request, typed by the schema of its input. An error that `answer` throws reaches the caller as
 * HIVE_ROLE_DECLINED. If `answer` is an async generator, callers get each value as it comes.
 */
export const defineAsk = <Schema extends z.ZodType, Config = unknown, View = unknown>(
  input: Schema,
  answer: (input: z.output<Schema>, context: AskContext<Config, View>) => unknown,
  { fromLog = false, local = false, ...options }: AskOptions<z.output<Schema>> = {}
): CallableAsk<Config, View> => Object.assign(answer.bind(null), {
  ...options, input, reads: options.reads ?? (fromLog || options.needs === 'viewer'), local, fromLog, answer
})

/** What an ask throws when the object that the caller names does not exist, so that its command exits with 5. */
export const notFound = (message: string): HivemindError =>
  new HivemindError({ ...errorOf('HIVE_ROLE_DECLINED', message), exit: EXIT.notFound })

/**
 * What an ask throws when it has begun something that did not come about, so that its command exits with 1. Any other
 * error means that nothing has changed.
 */
export const incomplete = (message: string): HivemindError =>
  new HivemindError(errorOf('HIVE_ROLE_INCOMPLETE', message))

/**
 * End an ask if the scope of its caller does not cover an application. The error does not name the application, which
 * the caller may not know.
 *
 * @param app - undefined for something that belongs to no application
 * @throws {HivemindError} HIVE_ROLE_FORBIDDEN
 */
export function requireApp ({ scope }: Pick<Caller, 'scope'>, app: string | undefined): void {
  if (scope === undefined || coversApp(scope, app)) return
  const message = `this token is only for the applications ${scope.apps.join(', ')}`
  const hint = 'Check the name, or use another token. hivemind auth whoami shows what this one covers.'
  throw new HivemindError(errorOf('HIVE_ROLE_FORBIDDEN', message, { hint }))
}
