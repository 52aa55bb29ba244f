/** Builds complete entries from short descriptions, for the tests. Pure. */
import { clusterId, type Index, index, nodeId, term, wallMs } from '@hivemind/base'
import type { Claim, CommittedEntry, Control, Draft, EntryBodies, EntryType, ProcessTemplate } from '../src/index.ts'
import { start, step } from '../src/index.ts'

/** Optional fields of the envelope. */
export interface Around {
  readonly at?: number
  readonly session?: string
  readonly sequence?: number
  readonly reason?: string
  readonly actor?: string
}

export function draftOf (type: string, body: unknown, around: Around = {}): Draft {
  const { session = '', sequence = 0, reason = '', actor = 'operator' } = around
  return { type, version: 1, txid: '7a', actor, cause: '', reason, trace: '', session, sequence, body }
}

/** Only a change of voters is no command. */
const kindOf = (type: string): CommittedEntry['kind'] => type === 'voters-changed' ? 'configuration' : 'command'

/** The next entry of the log. */
export function entryOf (control: Control, type: string, body: unknown, around: Around = {}): CommittedEntry {
  const envelope = { ...draftOf(type, body, around), at: wallMs(around.at ?? 0) }
  return { index: nextIndex(control), term: term(1), kind: kindOf(type), envelope }
}

export const nextIndex = (control: Control): Index => index(control.appliedIndex + 1)

/** Apply an entry, with a type-checked body. */
export const apply = <Type extends EntryType> (
  control: Control, type: Type, body: EntryBodies[Type], around: Around = {}
) => step(control, entryOf(control, type, body, around))

/** The claim of a node whose id is its name. */
export const claimOf = (id: string, name: string = id): Claim =>
  ({ id: nodeId(id), name, addresses: [`${name}.example:7400`], version: '0.1.0' })

/** 64 digits that stand for a hash. */
export const secretHash = (secret: string): string => Buffer.from(secret).toString('hex').padEnd(64, '0').slice(0, 64)

/** A cluster of one voter. */
export function founded (founder = 'a', around: Partial<Around> = {}): Control {
  const control = start()
  apply(control, 'cluster-created', { cluster: clusterId('c1'), name: 'prod', founder: claimOf(founder) }, around)
  return control
}

export const token = (id: string, over: Partial<EntryBodies['token-created']> = {}): EntryBodies['token-created'] =>
  ({ id, secretHash: secretHash(id), role: '', uses: 1, expiresAt: wallMs(1_000_000), voter: false, ...over })

/** A join request, with or without a token. */
export const asking = (
  request: string,
  id: string,
  tokenId: string | null = null,
  voter = false
): EntryBodies['join-requested'] => ({
  request,
  claim: claimOf(id),
  voter,
  via: nodeId('a'),
  token: tokenId === null ? null : { id: tokenId, secretHash: secretHash(tokenId) }
})

/** A new role with one holder, which may run on any member. */
export const enabling = (
  role: string, over: Partial<EntryBodies['role-enabled']> = {}
): EntryBodies['role-enabled'] => ({
  role, version: '1.0.0', source: { type: 'path', at: `/roles/${role}` }, holders: 1, members: [], performs: [],
  requires: [], bootstrapRequires: [], degraded: 'stop', watches: { members: false, resources: [] },
  proposes: { events: ['load'], resources: [], keys: ['ip'] }, config: {},
  actions: [
    { name: 'fill', about: '', repeatable: true }, { name: 'pay', about: 'costs money', repeatable: false }
  ],
  processes: [template('site'), template('backup', {
    managed: false, command: [], endpoints: [], opens: [], check: { type: 'pid-file', path: '/run/{{name}}.pid' }
  })],
  from: 0, ...over
})

/** A process template with a range of three ports and any number of instances. */
export const template = (name: string, over: Partial<ProcessTemplate> = {}): ProcessTemplate => ({
  name, about: '', multiplicity: 1, opens: ['instances', 'level'], settings: { level: 'info' }, managed: true,
  command: ['/bin/serve', '{{name}}', '{{port.http}}', '{{level}}'], environment: { WHO: '{{member}}/{{instance}}' },
  endpoints: [{ name: 'http', port: 80, most: 3 }], check: { type: 'tcp', endpoint: 'http' }, restarts: 5,
  stop: { signal: 'SIGTERM', ms: 10_000, kills: true }, ...over
})
