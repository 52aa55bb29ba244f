/**
 * Errors: a stable code, a message, and what to do next.
 *
 * Pure. Pure packages return `ErrorDetails` as data; I/O adapters throw them as a `HivemindError`.
 */
import type { Loss } from './conventions/losses.ts'

/** Exit codes of the command line; docs/reference/cli.md lists them. */
export const EXIT = {
  ok: 0,
  failure: 1,
  usage: 2,
  unreachable: 3,
  permission: 4,
  notFound: 5,
  conflict: 6,
  degraded: 7,
  timeout: 8,
  policy: 9,
  partial: 10,
  configuration: 78,
  fenced: 79,
  interrupted: 130
} as const
export type ExitCode = (typeof EXIT)[keyof typeof EXIT]

export type ErrorCode = `HIVE_${string}`

/**
 * A row in a package's `errors.ts`.
 */
export interface ErrorDefinition {
  /** What the error means, in one sentence. */
  readonly about: string
  /** What to do next, in the imperative. */
  readonly hint: string
  /** Exit code of a command that fails with it. */
  readonly exit: ExitCode
  /** HTTP status of an API call that fails with it. */
  readonly status: number
  /** Whether anything changed; `unknown` when the outcome is not known. */
  readonly changed: 'no' | 'unknown'
  /** Whether the same call may succeed later without a change. */
  readonly retry: 'yes' | 'no'
}

/** An error as plain data. It crosses packages, the wire and the API unchanged. */
export interface ErrorDetails {
  readonly code: ErrorCode
  readonly message: string
  readonly hint: string
  readonly exit: ExitCode
  readonly status: number
  readonly changed: 'no' | 'unknown'
  readonly retry: 'yes' | 'no'
  readonly issue?: InputIssue | undefined
  /** Set for HIVE_LOSS_REFUSED. */
  readonly losses?: readonly Loss[] | undefined
}

/** What is wrong with the input of a request, for clients that have names of their own for its fields. */
export interface InputIssue {
  /** The outermost field; empty for the input as a whole. */
  readonly field: string
  readonly text: string
}

/** Declare a table of errors with literal keys. */
export const defineErrors = <const Table extends Record<ErrorCode, ErrorDefinition>>(table: Table): Table => table

type Overrides = Pick<ErrorDetails, 'hint' | 'changed' | 'retry' | 'issue' | 'losses'>

/**
 * Make the function that turns a row of a table into an error.
 *
 * @returns a function of (code, message with the offending values, optional overrides of a row's fields)
 */
export function errorFactory<Code extends ErrorCode>(table: Record<Code, ErrorDefinition>) {
  return (code: Code, message: string, over: Partial<Overrides> = {}): ErrorDetails => {
    const { hint, exit, status, changed, retry } = table[code]
    return { code, message, hint, exit, status, changed, retry, ...over }
  }
}

/** An error that I/O adapters throw. */
export class HivemindError extends Error {
  override readonly name = 'HivemindError'
  readonly details: ErrorDetails
  get code(): ErrorCode {
    return this.details.code
  }
  get hint(): string {
    return this.details.hint
  }
  /** Old name of `details`. */
  get refusal(): ErrorDetails {
    return this.details
  }

  constructor(details: ErrorDetails, options?: ErrorOptions) {
    super(details.message, options)
    this.details = details
  }
}
