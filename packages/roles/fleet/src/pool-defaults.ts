/** The fields that `pool add` and `apply` give a new pool, beyond the defaults of its schema. */

/** The provider `local` has no regions, sizes or images, but the kind requires them. */
export const LOCAL_ORDER = { region: 'here', size: 'process', image: 'installed' }

/** This is not a default of the schema, because that would also turn the check on for pools stored by 0.1.1. */
export const NEW_POOL_FIELDS = { portCheck: 'on' } as const
