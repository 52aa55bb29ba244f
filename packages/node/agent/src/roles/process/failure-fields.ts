/** What the agent tells about an error in a message of a role, apart from the fields that the role has given. */

/** A role may give its fields any name, so this key is no name. */
export const FAILURE = Symbol('failure')

export interface Failure {
  readonly stack?: string | undefined
  readonly isError?: boolean
}

/** Add it to the fields of a message. */
export const failureFields = (failure: Failure): object => ({ [FAILURE]: failure })
