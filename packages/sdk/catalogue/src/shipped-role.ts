/** An entry of the catalogue. */
import type { AskPermission, RoleCommands } from '@hivemind/api'
import type { ProblemTraits, ProblemType, RaisedProblem } from '@hivemind/base'

/** What voters know about a type of problem, whatever a report says. */
export type DeclaredProblem = ProblemTraits & Pick<ProblemType, 'about' | 'reporter'>

/** A setting of a role, or a field of a kind. */
export interface Property {
  /** The name of a nested property has dots: `zone.ttl`. */
  readonly name: string
  /** The type in words: `whole number, 1 to 65535`. */
  readonly type: string
  readonly about: string
  readonly required: boolean
  /** The default value as JSON. */
  readonly default?: string
}

/** Resources that need a node to hold a role. */
export interface Served {
  readonly kind: string
  /** Only resources whose fields have these values count. */
  readonly where?: Readonly<Record<string, string>>
  /** Only resources that have this field count. */
  readonly having?: string
  /** What users call such a resource, and the command that lists them. */
  readonly noun: string
  readonly list: string
  /**
   * For resources that keep working for a while without the role: what it does for them, as a verb such as `renews`.
   * They get the warning `unattended` instead of the outage `unserved`.
   */
  readonly upkeep?: string
  /** A problem of the role's own that is reported instead. Without a cause, the voters name the resources. */
  readonly problem?: Pick<RaisedProblem, 'type' | 'severity' | 'remedy' | 'steps'> & { readonly cause?: string }
}

export interface ShippedRole {
  readonly name: string
  readonly about: string
  /** The specifier with which the role's module is imported. */
  readonly module: string
  /**
   * A second role that is enabled together with this one. This role runs on nodes that are easier to break into, so the
   * companion makes the privileged writes for it.
   */
  readonly companion?: string
  readonly holders: 'one' | 'every' | number
  /** What the agents must know to judge a role that does not run. Its module exports this beside the role. */
  readonly monitoring?: {
    readonly serves?: readonly Served[]
    /** Only an admin may mute its problems, and those that the agents find with it. */
    readonly adminOnly?: boolean
  }
  /**
   * The only types of events that the role declares. No other role may append them. The role appends changes only while
   * `setting` is set. Its module exports this beside the role.
   */
  readonly optionalEvents?: {
    readonly types: readonly string[]
    /** The type of which it appends everything again at each start. */
    readonly repeated: string
    readonly setting: string
    /** A value of the setting, for messages. */
    readonly example: string
    /** The release that has added the events, and the capabilities that the manifest has gained with them. */
    readonly since: string
    readonly capabilities: readonly string[]
  }
  /** The Debian packages that the role needs. */
  readonly systemPackages: readonly string[]
  readonly topics: readonly string[]
  readonly secrets: readonly string[]
  readonly settings: readonly Property[]
  readonly kinds: ReadonlyArray<{ readonly name: string; readonly fields: readonly Property[] }>
  /** Kinds that not everybody may write. */
  readonly protects: Readonly<Record<'reserved' | 'privileged' | 'admin', readonly string[]>> & {
    readonly [Level in 'data' | 'managed' | 'secrets']?: readonly string[] | undefined
  }
  /** The asks, and who may send each. A test fails for an ask that declares no permission. */
  readonly asks: ReadonlyArray<{
    readonly name: string
    readonly reads: boolean
    readonly permission?: AskPermission | undefined
    /** Whether it is answered from the log while the role has no holder. */
    readonly fromLog?: boolean
  }>
  readonly actions: ReadonlyArray<{ readonly name: string; readonly needs?: 'operator' | 'admin' | undefined }>
  readonly commands: RoleCommands['commands']
}
