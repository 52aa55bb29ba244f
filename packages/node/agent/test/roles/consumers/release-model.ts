/**
 * A team that releases, rolls back and reorganises its consumers while events arrive and holders crash. The state
 * machine, the refusals, the delivery and the SQLite store are the real ones. The model plays the supervisor, the
 * roles' handlers and the admin, and a seed decides what happens next.
 */
import { DatabaseSync } from 'node:sqlite'
import { setImmediate as settle } from 'node:timers/promises'
import { draw, type Index, nodeId, prng, type RandomSource, index as toIndex } from '@hivemind/base'
import { type ConsumerSpec, type Draft, fenceOf, type Role, roleAt } from '@hivemind/control'
import { inSqlite } from '@hivemind/role'
import type { ConsumerCall, ConsumerOutcome } from '@hivemind/role/protocol'
import { consumerLosses, planChange, reshapingError } from '../../../src/roles/code/consumer-losses.ts'
import { RoleConsumers } from '../../../src/roles/consumers/role-consumers.ts'
import type { ConsumerStatus } from '../../../src/roles/process/local-status.ts'
import type { NodeServices } from '../../../src/roles/process/node-services.ts'
import { MANIFEST } from '../../http/fixtures/applied.ts'
import { MemoryLog } from './memory-log.ts'

/** A job such as `book`, for a type such as `paid`. `mail` needs `each`, and all others write to the database. */
export type Work = `${string} ${string}`

export interface Part {
  readonly name: string
  readonly works: readonly Work[]
  readonly formerly?: string | undefined
  /** Its code throws at every event. */
  readonly isBroken?: boolean
}

export type Fault = 'process' | 'agent' | 'database'

export const TYPES = ['paid', 'refunded'] as const
const member = nodeId('a')

export const typeOf = (work: Work): string => work.split(' ')[1] ?? ''
export const mails = ({ works }: Pick<Part, 'works'>): boolean => works.some(work => work.startsWith('mail'))

const specOf = (part: Part): ConsumerSpec => ({
  name: part.name,
  events: [...new Set(part.works.map(typeOf))],
  from: 'now',
  ...(mails(part) ? { resumes: false, each: true } : { resumes: true, rechecks: true, startsEmpty: true }),
  ...(part.formerly !== undefined && { formerly: part.formerly })
})

const partText = ({ name, works, formerly, isBroken }: Part): string =>
  `${name}(${works}${formerly ? `; formerly ${formerly}` : ''}${isBroken ? '; broken' : ''})`

/** One run of an agent for one role. */
interface Holder {
  readonly consumers: RoleConsumers
  readonly fence: Index
  role: Role
  session: number | null
  calls: ConsumerCall[]
  isDead: boolean
}

export class ReleaseModel {
  readonly log = new MemoryLog(false)
  readonly history: string[] = []
  /** The entry after which each work must be done for every event. */
  readonly since = new Map<Work, number>()
  /** How often an admin had to move a consumer. */
  seeks = 0
  readonly #random: RandomSource
  readonly #db: DatabaseSync
  readonly #versions = new Map<string, readonly Part[]>()
  readonly #holders = new Map<string, Holder>()
  readonly #mailed: Array<{ readonly work: Work; readonly event: number }> = []
  /** The mails that were in hand at a crash, which may be sent again. */
  readonly #excused = new Set<number>()
  /** Writes that are on their way to the log. */
  readonly #writes: Array<() => void> = []
  #copy: ReadonlyArray<readonly [string, unknown[][]]> = []
  #faults: readonly Fault[]
  #sessions = 0
  #nowMs = 0

  /** @param file - of the database, which is emptied */
  constructor(seed: number, file: string, faults: readonly Fault[]) {
    this.#random = { prng: prng(seed) }
    this.#faults = faults
    this.#db = new DatabaseSync(file)
    this.#db.exec(`PRAGMA synchronous = OFF; PRAGMA journal_mode = MEMORY; PRAGMA locking_mode = EXCLUSIVE;
      DROP TABLE IF EXISTS hivemind_consumers; DROP TABLE IF EXISTS done; CREATE TABLE done (work, event)`)
    this.log.write('role-disabled', { role: 'ledger', from: 1 })
    this.log.control.consumers.clear()
    this.log.write('upgrade-finished', { release: '0.1.9' })
  }

  [Symbol.dispose](): void {
    this.#db.close()
  }

  pick<Item>(items: readonly Item[]): Item | undefined {
    return items.length === 0 ? undefined : items[draw(this.#random, items.length)]
  }

  happens(percent: number): boolean {
    return draw(this.#random, 100) < percent
  }

  /** Whether every consumer will get to the entry of the next change. */
  isSteady(role: string): boolean {
    return this.#faults.every(fault => fault === 'process') && !this.partsOf(role).some(({ isBroken }) => isBroken)
  }

  partsOf(role: string): readonly Part[] {
    return this.#versions.get(this.log.control.roles.get(role)?.source.at ?? '') ?? []
  }

  /** Enable or update a role, unless that is refused. @returns whether it took effect */
  async release(role: string, parts: readonly Part[], { isRollback = false, fails = false } = {}): Promise<boolean> {
    const { control } = this.log
    const at = `/${this.#versions.size}`
    this.#versions.set(at, parts)
    const from = control.roles.get(role)?.revision ?? 0
    const consumes = parts.length === 0 ? {} : { consumes: parts.map(specOf) }
    const next = { ...MANIFEST, role, source: { type: 'path', at }, members: [], from, ...consumes } as const
    const plans = planChange(control, next)
    const stuck = this.#statuses(role).flatMap(({ name, state }) =>
      ['running', 'starting'].includes(state) ? [] : name
    )
    const losses = consumerLosses(control, plans, { settlesDebts: true, stuck })
    if (!isRollback && (losses.length > 0 || reshapingError(plans, stuck) !== null)) return false
    const { index } = this.#write(from === 0 ? 'role-enabled' : 'role-update-begun', next)
    this.#note(
      `${isRollback ? 'roll back' : 'release'}${fails ? ' and fail' : ''} ${role}: ${parts.map(partText).join(' ')}`
    )
    for (const work of parts.flatMap(({ works }) => works)) if (!this.since.has(work)) this.since.set(work, index)
    if (from === 0) this.#grant(role)
    if (control.roles.get(role)?.update === undefined) {
      await this.run(1)
      return true
    }
    // The old code may read on to this entry, if it is not stuck. A new version that fails may never start.
    for (let steps = 0; steps < 200 && this.#isBehind(role, index); steps++) await this.step(role)
    await this.run(draw(this.#random, 8))
    this.#write('role-update-reported', { role, member, revision: from + 1, problem: fails ? 'it fails' : '' })
    if (fails) this.#write('role-update-decided', { role, revision: from + 1, go: false })
    await this.run(1)
    return !fails
  }

  async disable(role: string): Promise<void> {
    this.#write('role-disabled', { role, from: this.log.control.roles.get(role)?.revision ?? 0 })
    this.#note(`disable ${role}`)
    await this.run(1 + draw(this.#random, 4))
  }

  async run(steps: number): Promise<void> {
    for (let step = 0; step < steps; step++) await this.step()
  }

  /** @param draining - a role that keeps its old code for now */
  async step(draining = ''): Promise<void> {
    if (this.happens(30)) this.log.append(this.pick(TYPES) ?? '')
    await this.#tick(draining)
    const fault = this.happens(3) ? this.pick(this.#faults) : undefined
    if (fault !== undefined) this.#inject(fault)
  }

  /** Run without faults and new events, until everything has come to rest. */
  async heal(): Promise<void> {
    this.#faults = []
    for (let step = 0; step < 80 || (step < 2_000 && this.#isBusy()); step++) await this.#tick('')
  }

  /** What breaks the law: each event is applied once, or its consumer waits with a problem. */
  violations(): string[] {
    const done = this.#done()
    const repeated = [...Map.groupBy(done, ({ work, event }) => `${work} ${event}`)]
      .filter(
        ([, [first, ...others]]) =>
          others.length > 0 && !(first?.work.startsWith('mail') && this.#excused.has(first.event))
      )
      .map(([what]) => `${what} is repeated`)
    const missing = [...this.#holders.keys()].flatMap(role =>
      this.#statuses(role)
        .filter(({ state }) => state === 'running' || state === 'starting')
        .flatMap(({ name }) => this.partsOf(role).find(part => part.name === name)?.works ?? [])
        .flatMap(work => this.#undone(work, done).map(event => `${work} ${event} is missing`))
    )
    return [...repeated.slice(0, 5), ...missing.slice(0, 5)]
  }

  /** The consumers that get no events, with their states. */
  waiting(): string[] {
    return [...this.#holders.keys()].flatMap(role =>
      this.#statuses(role).flatMap(({ name, state, error }) =>
        state === 'running' ? [] : `${role}/${name} ${state}: ${error}`
      )
    )
  }

  #note(text: string): void {
    this.history.push(`${this.log.applied.value}: ${text}`)
  }

  #write(...[type, body]: Parameters<MemoryLog['write']>): ReturnType<MemoryLog['write']> {
    const outcome = this.log.write(type, body)
    if (outcome.error !== null) throw new Error(`${type}: ${outcome.error.message}`)
    return outcome
  }

  #statuses(role: string): readonly ConsumerStatus[] {
    return this.#holders.get(role)?.consumers.status() ?? []
  }

  #isBehind(role: string, index: number): boolean {
    const isHopeless = ({ state, error }: ConsumerStatus): boolean =>
      !['running', 'starting'].includes(state) && error !== 'no answer'
    return this.#statuses(role).some(one => !isHopeless(one) && (one.index ?? 0) < index)
  }

  #isBusy(): boolean {
    return this.#writes.length > 0 || this.#holders.values().some(({ calls }) => calls.length > 0)
  }

  #done(): Array<{ readonly work: Work; readonly event: number }> {
    return [...this.#mailed, ...(this.#db.prepare('SELECT work, event FROM done').all() as never[])]
  }

  #undone(work: Work, done = this.#done()): number[] {
    const finished = new Set(done.filter(one => one.work === work).map(({ event }) => event))
    return this.log.events
      .filter(({ type, index }) => type === typeOf(work) && index > (this.since.get(work) ?? 0) && !finished.has(index))
      .map(({ index }) => index)
  }

  async #tick(draining: string): Promise<void> {
    this.#nowMs += 200 + draw(this.#random, 400)
    while (this.#writes.length > 0 && this.happens(80)) this.#writes.shift()?.()
    for (const [name, holder] of this.#holders) {
      const role = this.log.control.roles.get(name)
      if (role === undefined) {
        this.#endProcess(holder)
        void holder.consumers.stop()
        this.#holders.delete(name)
        continue
      }
      const wanted = roleAt(role, member)
      if (wanted.source.at !== holder.role.source.at && name !== draining) {
        this.#endProcess(holder)
        holder.role = wanted
      } else if (holder.session === null && this.happens(60)) holder.session = ++this.#sessions
      holder.consumers.update({ role: holder.role, fence: holder.fence, mayWait: false, limitMs: Infinity })
      for (const call of holder.calls.splice(0)) {
        if (this.happens(20)) holder.calls.push(call)
        else
          holder.consumers.receive({
            type: 'consumed',
            consumer: call.consumer,
            outcome: await this.#answer(holder, call)
          })
      }
      await settle()
      this.#followRemedies(name)
    }
    await settle()
  }

  /** The admin looks into the tables, and takes a remedy only if it is right. */
  #followRemedies(role: string): void {
    for (const { name, state, skipTo, offer, move } of this.#statuses(role)) {
      const { works = [] } = this.partsOf(role).find(part => part.name === name) ?? {}
      const record = this.log.control.consumers.get(`${role}/${name}/`)
      const isSettled = this.log.control.roles.get(role)?.update === undefined && record?.movedIndex === move.index
      if (!['replaced', 'missing'].includes(state) || !isSettled || !this.happens(10)) continue
      const done = this.#done().filter(({ work }) => works.includes(work))
      const isRight = (after: number): boolean =>
        done.every(({ event }) => event <= after) &&
        works.every(work => this.#undone(work).every(event => event > after))
      const target = [skipTo, offer === undefined ? null : offer - 1].find(after => after !== null && isRight(after))
      if (target == null) continue
      this.#write('consumer-moved', { role, consumer: name, member: '', target: toIndex(target) })
      this.#note(`seek ${role}/${name}, which is ${state}, to after ${target}`)
      this.seeks++
    }
  }

  #inject(fault: Fault): void {
    const [role, holder] = this.pick([...this.#holders]) ?? []
    if (role === undefined || holder === undefined) return
    if (fault === 'database') return this.#harmDatabase()
    if (fault === 'process') return this.#endProcess(holder)
    this.#note(`the agent of ${role} crashes`)
    holder.isDead = true
    for (const { event } of this.#mailed.slice(-4)) this.#excused.add(event)
    if (this.log.control.roles.has(role)) this.#grant(role)
    else this.#holders.delete(role)
  }

  #harmDatabase(): void {
    const db = this.#db
    const tables = ['done', 'hivemind_consumers']
    const harm = this.pick(['copy', 'copy', 'restore', 'drop'])
    if (db.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'hivemind_consumers'").get() === undefined) return
    this.#note(`${harm} the database`)
    if (harm === 'drop') db.exec('DROP TABLE hivemind_consumers')
    if (harm === 'copy')
      this.#copy = tables.map(table => [table, db.prepare(`SELECT * FROM ${table}`).all().map(Object.values)])
    for (const [table, rows] of harm === 'restore' ? this.#copy : []) {
      db.exec(`DELETE FROM ${table}`)
      for (const row of rows) db.prepare(`INSERT INTO ${table} VALUES (${row.map(() => '?')})`).run(...(row as never[]))
    }
  }

  #endProcess(holder: Holder): void {
    holder.session = null
    holder.calls = []
    holder.consumers.exited('it has ended', false)
  }

  /** A new fence, and an agent that knows only what the log says. */
  #grant(name: string): void {
    const { log } = this
    const { control } = log
    // The only member must lose its grant before it can get another one.
    const former = control.grants.get(`${name}/${member}`)
    if (former !== undefined) control.grants.delete(former.id)
    this.#write('role-granted', {
      role: name,
      member,
      replaces: '',
      after: control.roles.get(name)?.grantedIndex ?? toIndex(0)
    })
    const role = roleAt(control.roles.get(name) as Role, member)
    const fence = fenceOf(control, name, member) as Index
    const request = async ({ drafts: [draft] }: { drafts: [Draft] }) => {
      await new Promise<void>(resolve => void (holder.isDead || this.#writes.push(resolve)))
      const { error } = log.write(draft.type as never, draft.body as never)
      const { consumer, scanned } = Object(draft.body)
      if (draft.type === 'consumer-succeeded' && error === null)
        this.#note(`${name}/${consumer} takes over at ${scanned}`)
      return { type: 'proposed', results: [error === null ? { type: 'applied' } : { type: 'refused', error }] }
    }
    const node = {
      ...{ self: { id: member, name: 'a' }, dataDirectory: '/unused', events: log, appliedIndex: log.applied, request },
      ...{ control: () => control, degraded: () => false, votersShortOfSpace: () => [], catchUp: async () => true },
      log: { warn() {} }
    } as unknown as NodeServices
    const consumers = new RoleConsumers(
      node,
      {
        session: () => (holder.isDead ? null : holder.session),
        isAsleep: () => false,
        wake() {},
        kill() {},
        nowMs: () => this.#nowMs,
        send: message => void (message.type === 'consume' && holder.calls.push(message.call)),
        keepAwake: work => work()
      },
      { role, fence, mayWait: false, limitMs: Infinity }
    )
    const holder: Holder = { consumers, fence, role, session: null, calls: [], isDead: false }
    this.#holders.set(name, holder)
  }

  async #answer({ role, fence }: Holder, call: ConsumerCall): Promise<ConsumerOutcome> {
    const part = this.#versions.get(role.source.at)?.find(({ name }) => name === call.consumer) as Part
    const worksFor = ({ type }: { type: string }): Work[] => part.works.filter(work => typeOf(work) === type)
    if (call.type === 'apply' && part.isBroken) return { type: 'failed', error: 'it is broken' }
    if (call.type === 'apply' && mails(part)) {
      for (const event of call.events) this.#mailed.push(...worksFor(event).map(work => ({ work, event: event.index })))
      return { type: 'applied' }
    }
    const db = this.#db
    const connection = {
      exec: db.exec.bind(db),
      prepare: db.prepare.bind(db),
      setAuthorizer: db.setAuthorizer.bind(db),
      get isTransaction() {
        return db.isTransaction
      },
      close() {
        db.setAuthorizer(null)
        if (db.isTransaction) db.exec('ROLLBACK')
      }
    }
    const store = inSqlite(
      () => connection,
      {},
      (event: { type: string; index: number }) => {
        for (const work of worksFor(event)) db.prepare('INSERT INTO done VALUES (?, ?)').run(work, event.index)
      }
    )
    const report = {}
    const context = {
      ...call,
      ...{ consumer: `${role.id}/${part.name}`, cluster: { id: 'c1' }, fence, signal: new AbortController().signal },
      ...{ progress() {}, flush: async () => null, reportStore: (found: object) => Object.assign(report, found) }
    } as never
    try {
      if (call.type === 'resume') {
        const found = (await store.resume?.(context)) ?? null
        return {
          type: 'resumed',
          ...(typeof found === 'object' && found !== null ? found : { position: found }),
          ...report
        }
      }
      await store.apply(call.events as never, context)
    } catch (error) {
      return { type: Object(error).name === 'MissingPosition' ? 'missing' : 'failed', error: String(error) }
    }
    return this.#faults.includes('process') && this.happens(5)
      ? { type: 'failed', error: 'no answer' }
      : { type: 'applied' }
  }
}
