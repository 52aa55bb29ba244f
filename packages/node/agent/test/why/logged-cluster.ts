/** A real state, log and database, into which a test writes entries by hand, and of which it asks why. */
import type { Explanation } from '@hivemind/api'
import { clusterId, index, nodeId, type TokenScope, term, wallMs } from '@hivemind/base'
import { type EntryBodies, type EntryType, type Envelope, type RoleWrite, start, step } from '@hivemind/control'
import type { Db } from '@hivemind/db'
import type { AppliedRow } from '@hivemind/kernel'
import type { ClusterProblem } from '@hivemind/role/protocol'
import type { LogEntry, Wal } from '@hivemind/wal'
import { decodeEnvelope, encodeEnvelope } from '@hivemind/wire'
import { LogIndexes } from '../../src/history/log-indexes.ts'
import { handlers } from '../../src/http/handlers/monitoring/why.ts'
import type { EndedEpisode } from '../../src/monitoring/problem-history.ts'
import type { Registration } from '../../src/monitoring/targets.ts'
import { append, eventEnvelope, newDb, newWal, type Test } from '../fixtures/disk.ts'
import { MANIFEST } from '../http/fixtures/applied.ts'

/** Entry N is written N minutes after noon. */
export const NOON = Date.UTC(2030, 0, 1, 12)
export const ANN = 'person:ann@a'
const EMPTY = { definition: {}, tags: {}, parent: '', keys: [] }

export type Around = Partial<Pick<Envelope, 'actor' | 'reason'>> & { readonly cause?: number | string }
/** Writes of the role `shop` come from the role itself, unless they name an actor. */
type ByRole = Around & { readonly byRole?: true }

export const claimOf = (name: string) => ({
  id: nodeId(`N${name}`),
  name,
  addresses: ['10.0.0.1:7400'],
  version: '0.1.2'
})

export class LoggedCluster {
  readonly control = start()
  readonly wal: Wal
  /** What this node sees, which the log does not have. */
  seen: { readonly degraded: boolean; readonly members: readonly object[] } = { degraded: false, members: [] }
  problems: readonly ClusterProblem[] = []
  registrations: readonly Registration[] = []
  ended: readonly EndedEpisode[] = []
  /** That of the caller. */
  scope: TokenScope | undefined
  readonly #indexes: LogIndexes
  /** Without, it is a log that an older release wrote. */
  readonly #isIndexing: boolean
  #unwritten: LogEntry[] = []

  static async found(t: Test, isIndexing = true): Promise<LoggedCluster> {
    const cluster = new LoggedCluster(await newWal(t), await newDb(t), isIndexing)
    t.teardown(() => cluster.#indexes.stop())
    const founder = claimOf('a')
    cluster.write('cluster-created', { cluster: clusterId('c1'), name: 'lab', founder }, { actor: 'account:root@a' })
    const after = index(
      cluster.write('role-enabled', {
        ...MANIFEST,
        requires: [],
        role: 'shop',
        source: { type: 'path', at: '/r' },
        members: [],
        from: 0,
        proposes: { events: ['*'], resources: ['*'], keys: ['*'] }
      })
    )
    cluster.write('role-granted', { role: 'shop', member: founder.id, replaces: '', after }, { actor: 'leader' })
    return cluster
  }

  constructor(wal: Wal, db: Db, isIndexing: boolean) {
    this.wal = wal
    this.#isIndexing = isIndexing
    const log = {
      warn(fields: object) {
        throw new Error(JSON.stringify(fields))
      }
    } as never
    this.#indexes = new LogIndexes({ wal, db, log, kernel: this })
  }

  /** @returns its index, also if it is refused */
  write<Type extends EntryType>(type: Type, body: EntryBodies[Type], around: Around = {}): number {
    const { actor = ANN, reason = '', cause = '' } = around
    const place = { index: index(this.control.appliedIndex + 1), term: term(1), kind: 'command' } as const
    const at = wallMs(NOON + place.index * 60_000)
    const envelope = { ...eventEnvelope(''), type, body, actor, reason, cause: String(cause), at }
    const entry = { ...place, payload: encodeEnvelope(envelope) }
    const outcome = step(this.control, { ...place, envelope })
    this.#unwritten.push(entry)
    if (this.#isIndexing) this.#indexes.add([{ entry, envelope, outcome } as AppliedRow])
    return place.index
  }

  /** Admit a node with a token. @returns its ID */
  join(name: string): ReturnType<typeof nodeId> {
    const claim = claimOf(name)
    const token = { id: 'T1', secretHash: 'ab'.repeat(32) }
    const leader = { actor: 'leader' }
    this.write('token-created', { ...token, role: '', uses: 1, voter: false, expiresAt: wallMs(2e12) })
    const cause = this.write(
      'join-requested',
      { request: 'j1', claim, voter: false, token, via: claimOf('a').id },
      leader
    )
    this.write('join-approved', { request: 'j1', by: 'token' }, { ...leader, cause })
    return claim.id
  }

  #write(fact: RoleWrite, { byRole, ...around }: ByRole): number {
    if (byRole === undefined) return this.write(fact.type, fact.body, around)
    const body = { role: 'shop', member: claimOf('a').id, fence: index(3), fact }
    return this.write('role-wrote', body, { actor: 'role:shop@a', ...around })
  }

  #find(object: string) {
    const found = [...this.control.resources.values()].find(({ kind, name }) => `${kind}/${name}` === object)
    if (found === undefined) throw new Error(`there is no ${object}`)
    return found
  }

  create(object: string, fields: object = {}, around: ByRole = {}): number {
    const [kind = '', name = ''] = object.split('/')
    const body = { ...EMPTY, id: `R${this.control.appliedIndex + 1}`, kind, name, ...fields }
    return this.#write({ type: 'resource-created', body }, around)
  }

  change(object: string, fields: object, around: ByRole = {}): number {
    const { id, version: from, name, definition, tags, parent, keys } = this.#find(object)
    const body = { id, from, name, definition, tags, parent, keys, ...fields }
    return this.#write({ type: 'resource-changed', body }, around)
  }

  remove(object: string, around: ByRole = {}): number {
    const { id, version: from } = this.#find(object)
    return this.#write({ type: 'resource-removed', body: { id, from } }, around)
  }

  record(event: string, payload: unknown, around: Around = {}): number {
    return this.#write({ type: 'event-appended', body: { event, payload } }, { byRole: true, ...around })
  }

  /** Fill several segments, and drop those that have what was written so far. */
  async compact(): Promise<void> {
    for (let count = 0; count < 600; count++) this.record('filler', null)
    await append(this.wal, this.#unwritten.splice(0))
    await this.wal.dropBefore(this.control.appliedIndex)
  }

  async explain(object: string, zone?: string): Promise<readonly Explanation[]> {
    const { control, wal } = this
    await append(wal, this.#unwritten.splice(0))
    this.#indexes.skipTo(control.appliedIndex)
    const node = {
      control: () => control,
      objects: this.#indexes.objects,
      now: () => NOON,
      monitor: {
        problems: async () => ({ problems: this.problems, complete: true }),
        records: {
          registrations: async () => this.registrations,
          ended: async () => ({ ended: this.ended }),
          instances: async () => ({ items: [] })
        }
      },
      view: () => ({
        ...this.seen,
        tombstones: [...control.tombstones.values()],
        tokens: [...control.tokens.values()]
      }),
      clusterStatus: () => ({ appliedIndex: control.appliedIndex, ageTicks: 0, leader: null }),
      firstIndex: () => wal.first(),
      readableIndex: () => control.appliedIndex,
      waitForApplied: async () => {},
      readLog: async (at: number) =>
        (await wal.read(index(at), index(at), 1)).map(({ payload }) => ({ envelope: decodeEnvelope(payload) }))
    }
    // The index may take as long as it needs.
    await node.objects.catchUp(control.appliedIndex, 600_000)
    const call = { node, caller: { scope: this.scope }, tickMs: 20, deadlineMs: 600_000, query: { object, zone } }
    const answer = await handlers.why(call as never)
    return (answer as { readonly items: readonly Explanation[] }).items
  }

  /** All that is told, as lines. */
  async why(object: string, zone?: string): Promise<readonly string[]> {
    return (await this.explain(object, zone)).flatMap(({ object, exists, stories, notes }) => [
      exists ? object : `${object} (gone)`,
      ...stories.flatMap(({ steps, origin }) => [...steps.map(({ text }) => text), `= ${origin.type} ${origin.name}`]),
      ...notes
    ])
  }
}
