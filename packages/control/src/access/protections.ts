/** Kinds that not everybody may write, as a manifest declares them. protected-kinds.ts says what follows. */
export interface Protections {
  readonly reserved: readonly string[]
  readonly privileged: readonly string[]
  /** Kinds, or fields of them such as `pool.image`. */
  readonly admin: readonly string[]
  /** Kinds whose resources are data on their parent node; with a field, as `vm.installed`, only while that is true. */
  readonly data?: readonly string[] | undefined
}
