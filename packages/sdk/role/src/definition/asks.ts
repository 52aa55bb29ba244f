/**
 * Asks: the requests that a role answers, and the errors with which it ends them. A handler of broadcasts also becomes
 * an ask, which the agent sends when a broadcast arrives.
 */
import { coversApp, EXIT, HivemindError, type Impact, type Loss, NAMES, type TokenScope } from '@hivemind/base'
import * as z from 'zod'
import type { Context } from '../context/context.ts'
import { errorOf } from '../errors.ts'
import type { PermissionOptions } from '../manifest/permissions.ts'
import type { Self } from '../state/state.ts'

export interface Caller {
  /** As the log names it, such as `person:ann@b`; empty for the agent itself. */
  readonly author: string
  /** Its `--reason`, if it gave one. */
  readonly reason?: string
  /** Whether it could send this ask if that needed an admin. */
  readonly isAdmin: boolean
  /** Set for a token with the permission `deployer`, which reaches only asks with `scoped`. */
  readonly scope?: TokenScope | undefined
}

/** What an ask works with. Its writes carry the caller's reason. */
export interface AskContext<Config, View = unknown> extends Context<Config, View> {
  /** Who sent the ask. Use it for a permission check that depends on the state, or to record who ordered something. */
  readonly caller: Caller
  /** Whether the caller gave `--dry-run`. Writes are then checked and not made, and broadcasts are not sent. */
  readonly dryRun: boolean
  /** In a dry run, say what the ask would interrupt or lose, beyond what the hook `losses` finds in its writes. */
  readonly announce: (...impacts: readonly Impact[]) => void
  /** End the ask with HIVE_LOSS_REFUSED unless its caller has accepted these losses. Call it before the first write. */
  readonly requireAccepted: (losses: readonly Loss[]) => void
  /**
   * False while an ask with `fromLog` is answered in place of a holder that is down. Then `reconcile` has not run in
   * this process, and facts of nodes may be missing from the view.
   */
  readonly isHolder: boolean
}

export interface AskOptions<Input = never, View = never> extends PermissionOptions<Input> {
  /** Whether it changes nothing, so that callers with read access may use it. */
  readonly reads?: boolean
  /** Whether it is about the node that answers, so that no agent sends it to a node that the caller did not name. */
  readonly local?: boolean
  /** Whether it can be answered from the view, `resources.find` and `history` alone, and so while no holder answers. */
  readonly fromLog?: boolean
  /**
   * Whether it runs without a quorum, and on a node that is behind. Otherwise an ask that changes something first waits
   * for a current view, unless it is `local`.
   */
  readonly allowsStale?: boolean
  /** Whether it changes nothing if `context.dryRun` is set. Without it, `--dry-run` is refused. */
  readonly dryRun?: boolean
  /** Whether it is tried as a dry run first, and refused for a loss that is not accepted. It needs `dryRun`. */
  readonly announces?: boolean
  /**
   * An ask that changes something is in the audit log with its caller, and without its input. A function says what it
   * is about, such as a name, and nothing secret. False leaves it out, for keystrokes and the like.
   */
  readonly audit?: false | ((input: Input, context: { readonly view: View }) => string)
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
  { fromLog = false, local = false, ...options }: AskOptions<z.output<Schema>, NoInfer<View>> = {}
): CallableAsk<Config, View> =>
  Object.assign(answer.bind(null), {
    ...options,
    input,
    reads: options.reads ?? (fromLog || options.needs === 'viewer'),
    local,
    fromLog,
    answer
  })

/** What an ask throws when the object that the caller names does not exist, so that its command exits with 5. */
export const notFound = (message: string): HivemindError =>
  new HivemindError({ ...errorOf('HIVE_ROLE_DECLINED', message), exit: EXIT.notFound })

/** What an ask throws when it cannot meet one field of its input, so that a client need not read the message. */
export const unmetInput = (field: string, message: string): HivemindError =>
  new HivemindError(errorOf('HIVE_ROLE_DECLINED', message, { issue: { field, text: message.slice(0, 500) } }))

/**
 * What an ask throws when it has begun something that did not come about, so that its command exits with 1. Any other
 * error means that nothing has changed. With `isPartial`, a part was done for good, and the exit code is 10.
 */
export const incomplete = (message: string, { isPartial = false } = {}): HivemindError =>
  new HivemindError({ ...errorOf('HIVE_ROLE_INCOMPLETE', message), ...(isPartial && { exit: EXIT.partial }) })

/**
 * End an ask if the scope of its caller does not cover an application. That error does not name the application, which
 * the caller may not know. With `isAdminOnly`, a caller with a scope is refused in its own application too.
 *
 * @param app - undefined for something that belongs to no application
 * @throws {HivemindError} HIVE_ROLE_FORBIDDEN
 */
export function requireApp(
  { scope }: Pick<Caller, 'scope'>,
  app: string | undefined,
  { isAdminOnly = false } = {}
): void {
  if (scope === undefined || (coversApp(scope, app) && !isAdminOnly)) return
  const message = coversApp(scope, app)
    ? `only an admin may do this in ${app}, regardless of the token's grants`
    : `this token is only for the applications ${scope.apps.join(', ')}`
  throw new HivemindError(errorOf('HIVE_ROLE_FORBIDDEN', message))
}

/** Handles a broadcast. `from` is the node that sent it, which has signed it. */
export type Receive<Config, View> = (value: unknown, from: Self, context: Context<Config, View>) => Promise<void> | void

/** The prefix of the asks that deliver broadcasts. The names of a role's own asks cannot begin with a dot. */
const PREFIX = '.receive-'
export const receiveAsk = (topic: string): string => PREFIX + topic

const delivered = z.object({ value: z.unknown(), from: z.object({ id: z.string(), name: z.string() }) })

/** Adds what a role receives to its requests. @throws {HivemindError} HIVE_ROLE_MANIFEST when a topic is invalid */
export function broadcastsOf<Config, View>(
  broadcasts: readonly string[],
  receives: Readonly<Record<string, Receive<Config, View>>>,
  asks: Readonly<Record<string, Ask>>
): { readonly broadcasts: readonly string[]; readonly asks: Readonly<Record<string, Ask>> } {
  for (const [field, names] of Object.entries({ broadcasts, receives: Object.keys(receives) })) {
    const invalid = names.find(name => !NAMES.word.pattern.test(name))
    if (invalid === undefined) continue
    throw new HivemindError(errorOf('HIVE_ROLE_MANIFEST', `${field}: ${invalid} is no topic, ${NAMES.word.expected}`))
  }
  const received = Object.entries(receives).map(([topic, receive]): [string, Ask] => [
    receiveAsk(topic),
    {
      input: delivered,
      reads: false,
      allowsStale: true,
      async answer({ value, from }: z.output<typeof delivered>, context: Context<unknown>) {
        await receive(value, from, context as Context<Config, View>)
      }
    }
  ])
  return { broadcasts, asks: { ...asks, ...Object.fromEntries(received) } }
}

/** The names of the asks that a user can send, without those that receive broadcasts. */
export const namedAsks = (asks: Readonly<Record<string, Ask>>): readonly string[] =>
  Object.keys(asks).filter(name => !name.startsWith(PREFIX))

/** The topics whose broadcasts these asks receive. */
export const receivedTopics = (asks: Readonly<Record<string, Ask>>): string[] =>
  Object.keys(asks)
    .filter(name => name.startsWith(PREFIX))
    .map(name => name.slice(PREFIX.length))
