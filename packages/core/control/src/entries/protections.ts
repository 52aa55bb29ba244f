/** Kinds that not everybody may write, as a manifest declares them. protected-kinds.ts says what follows. */
export interface Protections {
  readonly reserved: readonly string[]
  readonly privileged: readonly string[]
  /** Kinds, or fields of them such as `pool.image`. */
  readonly admin: readonly string[]
  /** Kinds whose resources are data on their parent node; with a field, as `vm.installed`, only while that is true. */
  readonly data?: readonly string[] | undefined
  /** Fields such as `vm.replica`. A role looks after the resources that have one, and operators cannot write them. */
  readonly managed?: readonly string[] | undefined
  /** Fields such as `vm.secret`, in which a resource names a secret of this role that its parent node may read. */
  readonly secrets?: readonly string[] | undefined
}

export const OPTIONAL_LEVELS = ['data', 'managed', 'secrets'] as const
