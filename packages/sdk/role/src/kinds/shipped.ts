/** Marks the kinds and event types of shipped roles that the SDK exports. Pure. */

/** A role's process can have two copies of this module, so the mark is a registered symbol. */
const OWNER = Symbol.for('hivemind.shipped-by')

export const shippedBy = <Declaration extends object>(role: string, declaration: Declaration): Declaration => ({
  ...declaration,
  [OWNER]: role
})

/** @returns the name of the shipped role that declares it; undefined for a team's own */
export const shipperOf = (declaration: unknown): string | undefined => Object(declaration)[OWNER]
