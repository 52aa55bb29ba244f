/**
 * The points at which the client of a role takes part in a command of the core. An extension is called whether or not
 * its role is enabled.
 */
import type { Cause, Client, ClusterProblem, Explanation, MemberShown, Role } from '@hivemind/api'
import type { ExitCode, TokenScope, Warning } from '@hivemind/base'
import type { LogLine } from '@hivemind/contracts'
import type { RoleSection } from '../configuration/section.ts'
import type { Context } from '../context.ts'
import type { CheckRow } from '../health/checks.ts'
import type { DiagnosedProblem } from '../health/problems.ts'
import type { Advisory } from '../roles/role-queries.ts'
import type { Style } from '../terminal/style.ts'

export interface Extensions {
  /** A section of the file that `plan`, `apply` and `export` work with. */
  readonly configuration: RoleSection
  readonly doctor: DoctorExtension
  /** Add what only this reader may see, or what changes by the minute. It must be quick, and leave out what fails. */
  readonly problems: (context: Context, problems: readonly ClusterProblem[]) => Promise<readonly DiagnosedProblem[]>
  readonly why: WhyExtension
  /** Tell what a drain would do to the guests of a node. Resolves with undefined if that is not known. */
  readonly 'node drain': (
    context: Context,
    nodeId: string,
    awaited?: DrainForecast['awaited']
  ) => Promise<DrainForecast | undefined>
  /** Wait until a drained node is ready to get work again. */
  readonly 'node drain --undo': (context: Context, nameOrId: string) => Promise<void>
  /** Tell what a running node stops when it leaves or is removed. */
  readonly 'node remove': (member: MemberShown) => readonly string[]
  /** Shut down the guests of a node whose agent has stopped. Resolves with the guests that were running. */
  readonly 'agent stop --guests': (dataDir: string) => Promise<readonly StoppedGuest[]>
  /** Throw if the cluster cannot enforce a token that is limited to some applications. Resolves with warnings. */
  readonly 'access-token create --apps': (context: Context, scope: TokenScope) => Promise<readonly Warning[]>
  /** Find what a revoked token or a removed person has left in use, in the order in which to remove it. */
  readonly 'access-token revoke': (client: Client, revoked: RevokedActor) => Promise<readonly Leftover[]>
  /** Do what must be done before the admin discards the old recovery key. */
  readonly 'secret rotate': (context: Context) => Promise<ExitCode>
  /** Test the newest backup of an application, and show the result. */
  readonly 'backup verify --app': (context: Context, app: string) => Promise<ExitCode>
  /** Read all data of one repository or of all, and show the result. */
  readonly 'backup verify --read-back': (context: Context, name: string | undefined) => Promise<ExitCode>
  /** Read the keys of the repository from which a cluster is to be restored. */
  readonly 'backup restore': (context: Context, options: RepositoryOptions) => Promise<BackupSource>
}

/** Each function gets the roles that are enabled. */
export interface DoctorExtension {
  readonly checks?: (roles: readonly Role[]) => readonly CheckRow[]
  /** Advice that only `--production` shows, because a cluster that ignores it is still healthy. */
  readonly productionChecks?: (roles: readonly Role[], client: Client) => Promise<readonly CheckRow[]>
  /** A warning is left out if the cluster already reports a problem with the same object. */
  readonly warnings?: (roles: readonly Role[], client: Client) => Promise<readonly Advisory[]>
}

export interface WhyExtension {
  /** Names of objects that the user's text may stand for. They are tried in order if the agent does not know it. */
  readonly objectNames?: (text: string) => readonly string[]
  /** Lines of logs that explain a failure. Resolves with undefined if logs would add nothing to the explanation. */
  readonly loggedErrors?: (context: Context, explanation: Explanation) => Promise<readonly LogLine[] | undefined>
  /** Add the steps to the remedy of a cause that `problems` adds too. */
  readonly advise?: (context: Context, cause: Cause) => Promise<Cause>
}

export interface RevokedActor {
  /** As the log names it: `token:ci`, or `person:ann` for every token of a person. */
  readonly actor: string
  /** Patterns of the applications whose containers it could enter. */
  readonly entered: readonly string[]
  /** Select the items whose entry it has written, as far as the log still tells. */
  readonly wrote: <Item>(items: readonly Item[], indexOf: (item: Item) => number) => Promise<readonly Item[]>
}

/** Something that outlasts the access of its author, and the command that removes it. */
export interface Leftover {
  readonly what: string
  readonly command: string
}

export interface DrainForecast {
  /** The guests that fit nowhere else. */
  readonly stranded: ReadonlyArray<{ readonly name: string; readonly reason: string }>
  /** The guests that fit elsewhere, but cannot leave now. */
  readonly delayed?: DrainForecast['stranded']
  /** The services that never leave, because they have data in these paths of the node. Absent if there are none. */
  readonly tied?: ReadonlyArray<{ readonly title: string; readonly paths: readonly string[] }>
  /** The guests that stop while they move. */
  readonly interrupted: readonly string[]
  /** Their services, and how many guests each has. Absent if there are none. */
  readonly awaited?: ReadonlyArray<{ readonly title: string; readonly guests: number }>
  /** If the caller passes `awaited` of an earlier forecast: those services that do not work again yet. */
  readonly starting?: readonly string[]
  /** The interrupted services that would go to a node which has not been drained within the last day. */
  readonly undrained?: ReadonlyArray<{ readonly title: string; readonly node: string }>
  /** What the drain takes away, in lines for `announce`. */
  readonly losses?: readonly string[]
}

/** `problem` is empty for a guest that has shut down. */
export interface StoppedGuest {
  readonly name: string
  readonly problem: string
}

export interface RepositoryOptions {
  readonly location: string
  readonly keysFile: string | undefined
  readonly recoveryKeyFile: string | undefined
}

export interface BackupSource {
  readonly recoveryKey: string
  /** Fetch the newest backup of the cluster into a directory. @returns the path of the file */
  readonly download: (directory: string) => Promise<string>
  /** Let the restored cluster read the repository. @param roles - the roles that run in that cluster */
  readonly reconnect: (roles: readonly string[]) => Promise<ExitCode>
}

/** A command of `hivemind-lite` that sends one read-only query to a role, which exports it as `./lite-client`. */
export interface LiteQuery {
  readonly name: string
  readonly about: string
  /** As the usage shows them, with optional operands in brackets. */
  readonly operands: readonly string[]
  readonly request: (operands: readonly string[]) => { role: string; ask: string; input: object }
  readonly text: (answer: unknown, style: Style) => string
  readonly exitCode: (answer: unknown) => ExitCode
}
