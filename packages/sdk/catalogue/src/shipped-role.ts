/** An entry of the catalogue. */
import type { AskPermission, RoleCommands } from '@hivemind/api'

/** A setting of a role, or a field of a kind. */
export interface Property {
  /** Nested ones have dots: `zone.ttl`. */
  readonly name: string
  /** As people read it: `whole number, 1 to 65535`. */
  readonly type: string
  readonly about: string
  readonly required: boolean
  /** As JSON. */
  readonly default?: string
}

/** Resources that are of no use while no node holds a role. */
export interface Served {
  readonly kind: string
  /** Only those whose fields have these values. */
  readonly where?: Readonly<Record<string, string>>
  /** What users call one, and the command that lists them. */
  readonly noun: string
  readonly list: string
}

export interface ShippedRole {
  readonly name: string
  readonly about: string
  /** What `import` loads it from. */
  readonly module: string
  /**
   * The role that is enabled with it. That one writes what this one must not, because it runs on nodes that are easier
   * to break into.
   */
  readonly companion?: string
  readonly holders: 'one' | 'every' | number
  /** What the agents must know to judge a role that does not run. Its module exports this beside the role. */
  readonly monitoring?: {
    readonly serves?: readonly Served[]
    /** Only an admin may mute its problems, and those that the agents find with it. */
    readonly adminOnly?: boolean
  }
  /** What the agents must respect while members run earlier releases. Its module exports this beside the role. */
  readonly compat?: {
    /** While a member runs one of these releases, the role watches only these kinds of resources. */
    readonly watches?: { readonly releases: readonly string[], readonly resources: readonly string[] }
  }
  /** Debian's packages that it needs. */
  readonly systemPackages: readonly string[]
  readonly topics: readonly string[]
  readonly secrets: readonly string[]
  readonly settings: readonly Property[]
  readonly kinds: ReadonlyArray<{ readonly name: string, readonly fields: readonly Property[] }>
  /** Kinds that not everybody may write. */
  readonly protects: Readonly<Record<'reserved' | 'privileged' | 'admin', readonly string[]>> &
    { readonly [Level in 'data' | 'managed' | 'secrets']?: readonly string[] | undefined }
  /** Who may use each one. A test fails for one without a declaration. */
  readonly asks: ReadonlyArray<{
    readonly name: string, readonly reads: boolean, readonly permission?: AskPermission | undefined
  }>
  readonly actions: ReadonlyArray<{ readonly name: string, readonly needs?: 'operator' | 'admin' | undefined }>
  readonly commands: RoleCommands['commands']
}
