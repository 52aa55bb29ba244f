/**
 * The table of the requests that a role's process sends to its agent: what each carries, and what becomes of it when
 * the role may not change anything. The SDK, the test harness and the agent all take their types from here.
 *
 * The table checks nothing at run time. A role's process is not trusted, so each handler in the agent validates its
 * input, with the schema that is named here if there is one.
 */
import type * as z from 'zod'
import type { NeedsOfRoles } from '../manifest/node-needs.ts'
import type { ResourceRow } from '../state/state.ts'
import type { followUpRequest, sequenceRequest } from './appends.ts'
import type { MembershipAnswer, MembershipRequest, needsRequest } from './membership.ts'
import type { ProcessStatus, ProgramRequest } from './programs.ts'
import type { serveRequest } from './publishing.ts'
import type { ClusterProblems, eventsRequest, RoleEvent, silenceRequest } from './queries.ts'
import type { ResourceQuery } from './resources.ts'
import type { SecretWriteInput } from './secrets.ts'
import type { BatchAnswer, BatchInput } from './writes.ts'

/** Puts a type into the table. No such value exists. */
interface Typed<Value> {
  readonly value?: readonly [Value]
}
const typed = <Value>(): Typed<Value> => ({})
/** The agent sends null, which nobody reads. */
const nothing = typed<void>()

interface RoleRequest {
  readonly input: Typed<unknown>
  readonly output: Typed<unknown>
  /** In a dry run it is sent as usual, left out, replaced by a check (runner/host.ts), or refused. */
  readonly dryRun: 'sent' | 'skipped' | 'simulated' | 'refused'
  /** Whether a process may send it on a node that does not hold the role. */
  readonly standby?: true
}

const REQUESTS = {
  // Reads
  resource: { input: typed<ResourceQuery>(), output: typed<ResourceRow | null>(), dryRun: 'simulated', standby: true },
  events: {
    input: typed<z.input<typeof eventsRequest>>(),
    output: typed<readonly RoleEvent[]>(),
    dryRun: 'sent',
    standby: true
  },
  addresses: { input: typed<null>(), output: typed<readonly string[]>(), dryRun: 'sent' },
  problems: { input: typed<null>(), output: typed<ClusterProblems>(), dryRun: 'sent' },
  refresh: { input: typed<Record<string, never>>(), output: nothing, dryRun: 'sent' },
  silence: { input: typed<z.input<typeof silenceRequest>>(), output: typed<number | null>(), dryRun: 'sent' },
  'last-sequence': { input: typed<z.input<typeof sequenceRequest>>(), output: typed<number>(), dryRun: 'sent' },
  'last-follow-up': {
    input: typed<z.input<typeof followUpRequest>>(),
    output: typed<string | null>(),
    dryRun: 'refused'
  },

  // Writes to the log
  'propose-all': { input: typed<BatchInput>(), output: typed<BatchAnswer>(), dryRun: 'simulated' },
  'check-all': { input: typed<BatchInput>(), output: typed<BatchAnswer>(), dryRun: 'refused' },

  // Secrets, whose values are in base64, and backups
  secret: { input: typed<{ readonly name: string }>(), output: typed<{ readonly value: string }>(), dryRun: 'sent' },
  'secret-write': { input: typed<SecretWriteInput>(), output: nothing, dryRun: 'skipped' },
  /** The input is the path of the file. */
  'backup-save': { input: typed<string>(), output: nothing, dryRun: 'refused' },
  'recovery-keys': { input: typed<null>(), output: typed<readonly string[]>(), dryRun: 'refused' },

  // Other nodes
  broadcast: {
    input: typed<{ readonly topic: string; readonly value: unknown }>(),
    output: nothing,
    dryRun: 'skipped'
  },
  membership: { input: typed<MembershipRequest>(), output: typed<MembershipAnswer>(), dryRun: 'refused' },
  'node-needs': { input: typed<z.input<typeof needsRequest>>(), output: typed<NeedsOfRoles>(), dryRun: 'refused' },

  // Programs and services on this node
  process: { input: typed<ProgramRequest>(), output: typed<ProcessStatus>(), dryRun: 'refused' },
  serve: { input: typed<z.input<typeof serveRequest>>(), output: nothing, dryRun: 'refused' }
} as const satisfies Record<string, RoleRequest>

type Table = typeof REQUESTS
export type RequestName = keyof Table
export type RequestInput<Name extends RequestName> = NonNullable<Table[Name]['input']['value']>[0]
export type RequestOutput<Name extends RequestName> = NonNullable<Table[Name]['output']['value']>[0]

/** The requests that a dry run answers without the agent's usual handler. */
export type ReplacedInDryRun = {
  [Name in RequestName]: Table[Name]['dryRun'] extends 'skipped' | 'simulated' ? Name : never
}[RequestName]

export const requestNamed = (name: RequestName): RoleRequest => REQUESTS[name]

/** `Terms` are further parameters, such as the fence. */
export type SendRequest<Terms extends unknown[] = []> = <Name extends RequestName>(
  name: Name,
  input: RequestInput<Name>,
  ...terms: Terms
) => Promise<RequestOutput<Name>>

/** Handlers within the role's own process, which can rely on the type of their input. */
export type LocalHandlers<Terms extends unknown[] = []> = {
  readonly [Name in RequestName]: (
    input: RequestInput<Name>,
    ...terms: Terms
  ) => RequestOutput<Name> | Promise<RequestOutput<Name>>
}

/** Answer some requests with these handlers, and pass the others on. */
export const intercept =
  <Terms extends unknown[]>(
    others: SendRequest<Terms>,
    handlers: NoInfer<Partial<LocalHandlers<Terms>>>
  ): SendRequest<Terms> =>
  async (name, input, ...terms) => {
    const handler = handlers[name]
    return await (handler === undefined ? others(name, input, ...terms) : handler(input, ...terms))
  }
