/** The fields that `pool add` and `apply` give a new pool, beyond the defaults of its schema. */

/** The provider `local` has no regions, sizes or images, but the kind requires them. */
export const LOCAL_ORDER = { region: 'here', size: 'process', image: 'installed' }

/** No default of the kind, which would also hold for pools of 0.1.1. */
export const NEW_POOL_FIELDS = { portCheck: 'on' } as const
