/**
 * The table of all calls between agents: who may send each, what it carries, and how its answer travels. dispatcher.ts
 * enforces it. Inputs may have unknown fields, because later releases add some. This file is loaded at startup.
 */
import type { DebugChange, DebugReport, DebugSettings, RoleCommands, RouteName } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, type Index, LIMITS, type NodeId, type Ticks } from '@hivemind/base'
import { type Authority, shape } from '@hivemind/control'
import type { Asker, ClusterProblem, LogPosition } from '@hivemind/role/protocol'
import type { CallMessage } from '@hivemind/wire'
import { type CallAudit, debugChange, roleRestart, secretError, secretUse } from '../audit/audited-calls.ts'
import { admittedMember, anyMember, keyHolder, type Rule, secretVoter, voter, writer } from './callers.ts'

export interface Call {
  /** Who may send it. This node itself always may. */
  readonly from: Rule
  /** What any other caller is answered, in place of an error. */
  readonly otherwise?: null | boolean
  /** Who answers it, unless every agent does. */
  readonly to?: Rule
  readonly input: shape.Check
  /** The error for any other input, unless that is HIVE_API_BAD_REQUEST with the name of the call. */
  readonly invalid?: () => Promise<HivemindError>
  /** The answer, or each value of a stream. A caller that shows it to users checks it further. */
  readonly output: shape.Check
  /** Without it, the answer is one frame. The handler of a stream yields values; other answers are cut into chunks. */
  readonly framing?: 'stream' | 'text' | 'json' | 'list'
  /** Characters of all its frames together. The default is the size of one frame. */
  readonly sizeMax?: number
  /** The answer must not delay other messages. */
  readonly large?: true
  /** Whether it may pass through a voter. Secrets, their keys, tokens and the code of roles must not. */
  readonly forwardable?: true | ((input: unknown) => boolean)
  readonly audit?: CallAudit
}

/** One answer; or a stream of values, which begins with an empty list. `written` is the last write so far. */
export type AnswerPart = ({ readonly answer: unknown } | { readonly values: readonly unknown[] }) & {
  readonly written?: LogPosition | undefined
  /** What a dry run has found so far that the ask interrupts. */
  readonly losses?: readonly string[] | undefined
  /** Set if no holder has answered, but a process that only knows the log. */
  readonly fromLog?: true
  /** Set at the start of a stream whose values are the items of one long answer. */
  readonly isList?: true
}

const {
  anything,
  check,
  either,
  exactly,
  flag,
  listOf,
  nullable,
  number,
  object,
  oneOf,
  optional,
  record,
  sha256,
  string,
  text,
  whole
} = shape
const MEBI = 1024 * 1024
const unknown = anything<unknown>()
const ignored = anything<null>()
const fields = object<Readonly<Record<string, unknown>>>()
const strings = listOf(string)
const ticks = whole(0) as shape.Check<Ticks>
const nodeId = string as shape.Check<NodeId>
const logStatus = record({
  commit: whole(0) as shape.Check<Index>,
  leader: nullable(nodeId),
  ageTicks: ticks,
  epoch: whole(0),
  degraded: flag,
  lagTicks: ticks,
  stalled: listOf(nodeId, 64)
})
const count = whole(0)
const index = count as shape.Check<Index>

export const badRequest = (message: string) => async (): Promise<HivemindError> =>
  new HivemindError(errorOf('HIVE_API_BAD_REQUEST', message))
const badRoleRequest = async (): Promise<HivemindError> => (await import('./role-errors.ts')).invalidRequest()
const badCodeRequest = async (): Promise<HivemindError> =>
  (await import('./role-errors.ts')).codeError('the request has no valid hash or size')

/** It lasts for as long as its caller reads, and the caller keeps none of it. */
const ENDLESS = { framing: 'stream', sizeMax: Infinity } as const
const LONG_LIST = { framing: 'list', sizeMax: 32 * MEBI } as const
const DEBUG = { framing: 'json', sizeMax: 2 * MEBI, forwardable: true } as const
const ROLE = { forwardable: true, invalid: badRoleRequest } as const
const SECRET_USE = { from: anyMember, to: secretVoter } as const
const SECRET_CHANGE = { from: writer('change secrets'), to: secretVoter } as const

/** Only voters are believed about the rights of their callers; the handler lowers those that other members claim. */
const ROLE_ASK = {
  from: anyMember,
  ...ROLE,
  ...ENDLESS,
  output: object<AnswerPart>(),
  input: record({
    role: string,
    ask: text(/^[a-z][a-z0-9-]{0,62}$/, 'a name that a role defines'),
    input: unknown,
    deadlineMs: check<number>('a positive number', value => typeof value === 'number' && value > 0),
    readsOnly: optional(flag),
    dryRun: optional(flag),
    accept: optional(listOf(string)),
    passedOn: optional(flag),
    asker: optional(object<Asker>()),
    author: optional(string),
    reason: optional(string)
  })
} as const

/** Wraps another call, and names the node at the far end. It is not forwardable itself, so there is one hop. */
const wrapping = record({ node: string, name: string, input: unknown })
const WRAPPED = {
  ...ENDLESS,
  output: unknown,
  invalid: badRequest('this call cannot be forwarded by a voter'),
  input: check<CallMessage & { readonly node: NodeId }>(
    'a forwardable call',
    value => wrapping.holds(value) && isForwardable(value as CallMessage)
  )
} as const

const note = { actor: optional(string), reason: string }
const keys = record({ keys: strings })
/** `index` is what the caller has applied, so that the voter knows as much. */
const secretOfRole = { role: string, name: string, index: count }

/** A role may have retired consumers beside its present ones. */
export const BACKLOGS_MAX = 4 * LIMITS.roleConsumersMax
const eventSpan = nullable(record({ count, first: count, last: count }))
const consumerWait = record({ error: string, offer: optional(count), unreadFrom: optional(count) })

export const CALLS = {
  // Members and their network
  forward: { from: anyMember, ...WRAPPED },
  forwarded: { from: voter('forward a call, and only for another admitted member'), ...WRAPPED },
  'roll-call': { from: anyMember, input: ignored, output: flag, forwardable: true },
  'last-words': { from: admittedMember('say why it ends'), otherwise: true, input: string, output: flag },
  'has-address': { from: voter('ask for addresses'), otherwise: null, input: string, output: nullable(flag) },
  'nat-changed': { from: voter('announce a table'), otherwise: false, input: ignored, output: flag },
  'nat-table': { from: anyMember, input: ignored, output: nullable(string) },

  // The API and the log
  'https-port': { from: anyMember, input: ignored, output: fields },
  /** What a transfer of the log tells with each heartbeat. */
  'log-status': {
    from: admittedMember('ask for the status of the log'),
    input: ignored,
    output: logStatus
  },
  /** Every member has the names and hashes of all tokens in its log, so the answer tells it nothing new. */
  'token-authority': {
    from: anyMember,
    input: record({ name: string, hash: sha256 }),
    output: nullable(object<Authority>()),
    forwardable: true
  },
  /** The handler checks the token. */
  api: {
    from: anyMember,
    ...ENDLESS,
    output: unknown,
    forwardable: (input: unknown) => Object(input).token === '',
    input: record({
      route: string as shape.Check<RouteName>,
      params: unknown,
      query: unknown,
      body: unknown,
      token: string,
      deadlineMs: number,
      accept: optional(string)
    })
  },
  'log-history': {
    from: admittedMember('read the log'),
    output: unknown,
    input: either(
      record({ type: oneOf('first', 'oldest'), lineage: count }),
      record({ type: oneOf('place', 'outcomes'), lineage: count, index }),
      record({
        type: exactly('events'),
        lineage: count,
        index,
        query: record({ after: index, types: strings, limit: whole(1), bytesMax: count })
      })
    )
  },

  // Monitoring and debugging
  time: { from: anyMember, input: nullable(oneOf('system', 'steady')), output: number },
  usage: { from: anyMember, input: number, output: unknown, forwardable: true },
  metrics: {
    from: anyMember,
    input: ignored,
    output: string,
    framing: 'text',
    sizeMax: 32 * MEBI,
    large: true,
    forwardable: true
  },
  problems: { from: anyMember, input: nullable(string), output: listOf(object<ClusterProblem>()), ...LONG_LIST },
  'problem-history': { from: anyMember, input: nullable(number), output: listOf(unknown), ...LONG_LIST },
  registrations: { from: anyMember, input: ignored, output: listOf(unknown), ...LONG_LIST },
  /** The last value says that the list is complete, unless the voter may lack some instances. */
  'service-instances': {
    from: anyMember,
    input: ignored,
    output: either(listOf(unknown), exactly('complete')),
    framing: 'stream',
    sizeMax: 32 * MEBI
  },
  'debug-show': { from: anyMember, input: ignored, output: object<DebugSettings>(), ...DEBUG },
  'debug-report': { from: anyMember, input: ignored, output: object<DebugReport>(), ...DEBUG, large: true },
  'debug-set': {
    from: writer('change the log level or trace of another node'),
    audit: debugChange,
    ...DEBUG,
    input: record({ change: object<DebugChange>(), actor: string }),
    invalid: badRequest('the change is not valid'),
    output: object<DebugSettings>()
  },

  // Roles
  'role-ask': ROLE_ASK,
  /** Agents of 0.1.8 send an ask with a reason, a dry run or a scope under these names. */
  'role-ask-with-terms': ROLE_ASK,
  'role-ask-with-scope': ROLE_ASK,
  'role-commands': {
    from: anyMember,
    ...ROLE,
    input: record({ role: string }),
    output: listOf(object<RoleCommands['commands'][0]>())
  },
  /** `at` is when the node published them, by its clock. */
  'role-facts': {
    from: anyMember,
    ...ROLE,
    input: record({ role: string, topic: string }),
    output: nullable(record({ at: number, facts: fields }))
  },
  /** `withPrograms` asks for errors and the output of programs, which the handler gives only to voters. */
  'role-status': {
    from: anyMember,
    ...ROLE,
    input: record({ role: string, withPrograms: optional(flag) }),
    output: nullable(object())
  },
  /** It tells no more than the log does, which every member may read. */
  'role-backlogs': {
    from: anyMember,
    ...ROLE,
    input: record({
      role: string,
      holders: count,
      consumers: listOf(record({ name: string, events: listOf(string, LIMITS.roleWordsMax) }), BACKLOGS_MAX)
    }),
    output: listOf(record({ name: string, unread: eventSpan, skipped: eventSpan, wait: nullable(consumerWait) }))
  },
  /** The latest messages, or the withheld errors with `subjects`. Both may show such things as the URLs of clients. */
  'role-messages': {
    from: voter('read the messages of a role'),
    otherwise: null,
    ...ROLE,
    output: unknown,
    input: record({ role: string, count, sinceMs: number, subjects: optional(strings) })
  },
  /** The caller's agent has checked that the author is an admin. */
  'role-restart': {
    from: writer('restart a role on another node'),
    audit: roleRestart,
    ...ROLE,
    input: record({ role: string, author: string, reason: optional(string) }),
    output: exactly(null)
  },
  'node-progress': { from: anyMember, input: ignored, output: unknown, forwardable: true },
  /** The size of the archive comes first, and then its bytes in base64. */
  'role-code-read': {
    from: anyMember,
    input: record({ sha256, from: count }),
    invalid: badCodeRequest,
    large: true,
    framing: 'stream',
    output: record({ bytes: optional(count), data: optional(string) }),
    sizeMax: 2 * LIMITS.codeArchiveBytesMax
  },
  /** The handler checks that a member which may not enable roles has an admin's `token`. */
  'role-code-keep': {
    from: anyMember,
    input: record({ sha256, bytes: count, token: optional(string) }),
    invalid: badCodeRequest,
    output: record({ received: count }),
    framing: 'stream'
  },

  // Secrets. Values and keys are in base64.
  /** A null value, or null roles, stay as they are. */
  'secret-set': {
    ...SECRET_CHANGE,
    audit: secretUse('set'),
    input: record({ name: string, value: nullable(string), roles: nullable(strings), ...note }),
    output: record({
      index: count,
      term: count,
      epoch: count,
      txid: string,
      name: string,
      version: count,
      // The first use of a key shows it, unless `hivemind init` has done so. Then `isNewKey` is false.
      recoveryKey: nullable(string),
      isNewKey: optional(flag)
    })
  },
  /** `unreadable` secrets have lost theirs, and those `left` need the old one. */
  'secret-rotate': {
    ...SECRET_CHANGE,
    audit: secretUse('rotate'),
    input: record({ recoveryKey: optional(string), ...note }),
    output: record({ index: count, secrets: count, unreadable: strings, left: strings, recoveryKey: string })
  },
  'secret-found': {
    ...SECRET_CHANGE,
    audit: secretError('found'),
    input: record({}),
    output: record({ recoveryKey: nullable(string) })
  },
  'secret-unlock': {
    ...SECRET_CHANGE,
    audit: secretUse('unlock'),
    input: record({ recoveryKey: string }),
    output: record({ secrets: count })
  },
  'secret-readable': { ...SECRET_USE, audit: secretError('readable'), input: record({}), output: keys },
  /** The handlers of these two check that the caller holds the role. A null value removes the secret. */
  'secret-read': {
    ...SECRET_USE,
    audit: secretUse('read'),
    input: record(secretOfRole),
    output: record({ value: string, index: count })
  },
  'secret-write': {
    ...SECRET_USE,
    audit: secretUse('write'),
    output: record({ index: count }),
    input: record({
      ...secretOfRole,
      fence: count,
      value: nullable(string),
      readers: strings,
      author: optional(string),
      reason: optional(string)
    })
  },
  'secret-keys': { from: keyHolder, input: record({ ids: strings }), output: keys },
  /** A former voter hands its keys back, so the handler checks the keys against the state. */
  'secret-keys-take': { from: anyMember, input: keys, output: record({}) }
} as const satisfies Record<string, Call>

type Table = typeof CALLS
export type CallName = keyof Table
export type CallsNamed<Prefix extends string> = Extract<CallName, `${Prefix}${string}`>
export type Input<Name extends CallName> = shape.ValueOf<Table[Name]['input']>
export type Output<Name extends CallName> = shape.ValueOf<Table[Name]['output']>
export type Values<Name extends CallName> = AsyncGenerator<Output<Name>, void, void>

/** A handler's signal is aborted when the caller does not want the answer any more. */
export type Handlers<Names extends CallName = CallName> = {
  readonly [Name in Names]: (
    input: Input<Name>,
    from: NodeId,
    signal: AbortSignal
  ) => Table[Name] extends { readonly framing: 'stream' } ? Values<Name> : Output<Name> | Promise<Output<Name>>
}

export const isCallName = (name: string): name is CallName => Object.hasOwn(CALLS, name)
export const callNamed = (name: CallName): Call => CALLS[name]

export function isForwardable({ name, input }: CallMessage): boolean {
  const forwardable = isCallName(name) && callNamed(name).forwardable
  return typeof forwardable === 'function' ? forwardable(input) : forwardable === true
}
