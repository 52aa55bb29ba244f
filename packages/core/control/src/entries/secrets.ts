/** Entries about secrets, since 0.1.1. They hold encrypted values only. Pure. */

export interface SecretBodies {
  /** From now on voters encrypt with this key. `from` is the ID of the key before, or empty for the first one. */
  'secret-key-changed': { readonly key: string; readonly from: string }
  /** A secret gets a value. `from` is the version that it was changed from, 0 for a new one. */
  'secret-set': {
    readonly name: string
    readonly from: number
    /** Roles that may read it. */
    readonly roles: readonly string[]
    /** The key that it is encrypted with, which must be the present one. */
    readonly key: string
    /** Nonce, encrypted value and tag, in base64. */
    readonly sealed: string
  }
  /** The same version of a secret, encrypted with the present key. */
  'secret-resealed': {
    readonly name: string
    readonly version: number
    readonly key: string
    readonly sealed: string
  }
  'secret-removed': { readonly name: string; readonly from: number }
}
