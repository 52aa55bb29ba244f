/**
 * The real holder in a model of all around it: the log, two hypervisors with a volume each, the repositories and the
 * clock. Each effect of the holder can fail before or after it happens, and the invariants are checked after each.
 */
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { setTimeout as delay, setImmediate as turn } from 'node:timers/promises'
import {
  BACKUP_JOBS,
  type BackupJobFact,
  DAMAGE_SIGHTINGS,
  DEFAULT_BACKUPS,
  READ_BACK,
  RELEASE_SNAPSHOT,
  type RepositoryAccess,
  ROTATED_FOLDERS,
  VOLUME_DRIVER
} from '@hivemind/contracts'
import type { NewResource, ResourceChange, ResourceRow } from '@hivemind/role'
import { ResticError, type Snapshot } from '@hivemind/system/restic'
import { asksOf } from '../src/commands.ts'
import { config } from '../src/config.ts'
import { enable, enableInput } from '../src/enable.ts'
import { repair } from '../src/health/orders.ts'
import { Holder } from '../src/holder.ts'
import { problemsOf } from '../src/monitoring/problems.ts'
import { MINUTE_MS } from '../src/retention.ts'
import type { Store } from '../src/store.ts'
import { type BackupView, hasData, isWhole, type Job, type Subject, selectView } from '../src/view.ts'
import type { BackupContext } from '../src/worker.ts'

export const FAULTS = ['refused', 'answer-lost', 'crash-before', 'crash-after'] as const
export const NODE_MOODS = ['works', 'hangs', 'fails', 'lies', 'omits', 'down'] as const
export const SHOP = 'app/shop'
export const IMAGE = 'f'.repeat(64)

interface Repository {
  readonly password: string
  snapshots: Snapshot[]
  isLocked: boolean
}
type Effect = <Result>(happen: () => Result) => Promise<Result>

export class World {
  /** Pruning the application fails with it, after its snapshots are forgotten. */
  pruneError: Error | null = null
  now = Date.UTC(2030, 0, 1)
  lineage = '0'
  capabilities = [READ_BACK, ROTATED_FOLDERS]
  /** By repository, the part of 30 that has a wrong byte, and for how many reads. */
  readonly damage = new Map<string, { readonly part: number; reads: number }>()
  /** The parts of the application's first repository that were read back, such as `3/30`. */
  readonly reads: string[] = []
  /** The repositories whose creation was interrupted once. */
  readonly remains = new Set<string>()
  readsHang = false
  sightings: Array<{ secret: string; at: number }> = []
  /** The node that reports them. */
  witness = 'a'
  recoveryKey = 'first'
  /** Why the server refuses everything. */
  outage: string | null = null
  /** The faults for the next effects, one for each. */
  faults: Array<(typeof FAULTS)[number] | null> = []
  /** The node c runs nothing of the application. */
  readonly moods: Record<string, (typeof NODE_MOODS)[number]> = { a: 'works', b: 'works', c: 'works' }
  images = [IMAGE]
  /** Whether nodes fail to upload the snapshots before releases. */
  failsUploads = false
  readonly repositories = new Map<string, Repository>()
  rows = new Map<string, ResourceRow>()
  secrets = new Map<string, string>()
  /** The content of `passwords.json` in the last backup of the cluster. */
  passwords: object = {}
  /** What the holder and the nodes have done to repositories. */
  writes = 0
  /** Off while a test itself takes snapshots away. */
  isChecked = true
  #saved: (Pick<World, 'rows' | 'secrets'> & { readonly newest: readonly string[] }) | null = null
  #facts: Record<string, BackupJobFact> = {}
  #index = 0
  #view: BackupView | null = null
  #hadData = false
  /** The nodes whose volumes a backup may lack. */
  readonly #excused = new Set<string>()
  /** Violations are collected, because the holder would treat an exception as a failure of its own step. */
  readonly #violations: string[] = []
  #process = this.#start()

  constructor() {
    for (const node of ['a', 'b']) {
      const definition = { driver: VOLUME_DRIVER, backup: 'hourly', installed: true, placed: 1 }
      this.put('vm', `volume.shop_${node}`, { parent: node, tags: { 'hivemind-app': 'shop' }, definition })
    }
    const first = { app: 'shop', number: 1 }
    this.put('hivemind-app', 'shop', { definition: { wanted: 1, serving: 1 } })
    this.put('hivemind-release', 'shop.1', { definition: { ...first, services: { db: { revision: 1 } } } })
    const volumes = ['a', 'b'].map(name => ({ name, path: `/${name}` }))
    const revision = { ...first, service: 'db', images: { db: IMAGE }, spec: { volumes } }
    this.put('hivemind-revision', 'shop.db.1', { definition: revision })
  }

  get view(): BackupView {
    const nodes = Object.keys(this.moods)
    this.#view ??= selectView({
      self: { id: 'a', name: 'a' },
      degraded: false,
      lineage: this.lineage,
      resources: [...this.rows.values()],
      members: nodes.map(id => ({ id, name: id, addresses: [], reachable: this.moods[id] !== 'down' })),
      capabilities: this.capabilities,
      feeds: nodes.flatMap(origin =>
        Object.entries({
          [BACKUP_JOBS]: this.#facts,
          hypervisors: { node: { images: this.images } },
          [DAMAGE_SIGHTINGS.name]: { sightings: origin === this.witness ? this.sightings : [] }
        }).map(([topic, facts]) => ({ topic, origin, facts, boot: 1, seq: 1, at: 0 }))
      )
    })
    return this.#view
  }

  get holder(): Holder {
    return this.#process.holder
  }
  get shop(): Subject {
    return this.view.subjects[SHOP] ?? assert.fail('the subject is gone')
  }
  get problems(): string[] {
    return problemsOf(this.holder)
      .map(({ type, object }) => `${type} ${object}`)
      .sort()
  }
  get stored(): string[] {
    return [...this.repositories]
      .filter(([path]) => path.startsWith(`/bucket/${SHOP}`))
      .flatMap(([, { snapshots }]) => snapshots.map(({ id }) => id))
  }

  get recorded(): string[] {
    return this.shop.backups.flatMap(({ parts }) => parts.map(({ snapshot }) => snapshot))
  }

  /** Whether each listed backup of the application can be read with the secret that its record names. */
  get isRestorable(): boolean {
    return this.shop.backups.every(backup => {
      const { repository, password } = JSON.parse(this.secrets.get(backup.secret) ?? '{}')
      const found = this.repositories.get(repository)
      return found !== undefined && found.password === password && isWhole(backup, found.snapshots)
    })
  }

  put(kind: string, name: string, fields: NewResource): void {
    const empty = { definition: {}, tags: {}, parent: '', keys: [] }
    this.rows.set(name, { ...empty, ...fields, id: name, kind, name, version: 1, changedIndex: ++this.#index })
    this.#view = null
  }

  /** As the deployer records it, once both nodes have taken it. */
  takeSnapshot(release: number, isPinned = false): void {
    const at = ++this.now
    const volumes = ['a', 'b'].map(node => ({ id: `volume.shop_${node}`, name: `shop_${node}`, node, takenAt: at }))
    const definition = { app: 'shop', release, state: 'taken', at, orderIndex: this.#index, volumes, isPinned }
    this.put(RELEASE_SNAPSHOT.name, `shop.before-${release}`, { definition: { ...definition, isAdminOnly: false } })
  }

  #noteSavedSnapshots(): void {
    for (const { beforeRelease } of this.view.subjects[SHOP]?.backups ?? []) {
      const row = this.rows.get(`shop.before-${beforeRelease}`)
      if (row?.definition['state'] === 'taken')
        this.put(row.kind, row.name, { definition: { ...row.definition, state: 'saved' } })
    }
  }

  remove(name: string): void {
    this.rows.delete(name)
    this.#view = null
  }

  async enable(input: object = {}): Promise<void> {
    const given = enableInput.parse({ location: '/bucket', recoveryKey: this.recoveryKey, ...input })
    await enable(this.holder, given, this.#process.context)
  }

  async repair(subject: string): Promise<string | undefined> {
    return await repair(this.holder, this.holder.workers.get(subject) ?? assert.fail(), this.#process.context)
  }

  /** Send an ask that streams, and take turns until it has ended. */
  async ask(name: string, input: object, caller: object = { isAdmin: true }): Promise<unknown[]> {
    const context = Object.create(this.#process.context, { caller: { value: caller } })
    const answer = asksOf(this.holder)[name]?.answer(input as never, context)
    const rows = Readable.from(answer as AsyncIterable<unknown>).toArray()
    while ((await Promise.race([rows, delay(20)])) === undefined) await this.run(1)
    return await rows
  }

  changeHolder(): void {
    this.#process = this.#start()
  }

  /** Go back to the last backup of the cluster, in a new lineage. */
  restore(): void {
    const { rows, secrets } = this.#saved ?? assert.fail('the cluster has no backup')
    Object.assign(this, { rows: new Map(rows), secrets: new Map(secrets), lineage: `${this.lineage}+` })
    this.#view = null
    this.#process = this.#start()
  }

  /** Let the holder and the nodes take turns, each after some time. */
  async run(turns: number, pauseMs = MINUTE_MS): Promise<void> {
    for (let left = turns; left > 0; left--) {
      this.now += pauseMs
      this.#noteSavedSnapshots()
      for (const job of this.view.subjects[SHOP]?.jobs ?? []) if (job.fact === undefined) this.#carryOut(job)
      this.#view = null
      await this.holder.advance(this.#process.context)
      await turn()
      assert.deepEqual(this.#violations, [])
    }
  }

  #carryOut({ id, node, secret, guests, from, images, restoreImages }: Job): void {
    const mood = this.moods[node]
    if (mood === 'hangs' || mood === 'down') return
    const report = (fact: BackupJobFact): void => {
      this.#facts[id.toLowerCase()] = fact
    }
    try {
      const repository = this.#open(JSON.parse(this.secrets.get(secret) ?? ''))
      const parts = [
        ...guests.map(guest => ({ type: 'volume' as const, name: guest.replace('volume.', '') })),
        ...images.map(name => ({ type: 'image' as const, name }))
      ].map(part => ({ ...part, ...this.#save(repository), ...(mood === 'lies' && { snapshot: 'e'.repeat(64) }) }))
      if (mood === 'fails' || (from && this.failsUploads)) throw new Error('restic was ended by SIGKILL')
      this.images.push(...restoreImages.map(({ sha256 }) => sha256))
      report({ state: 'done', at: this.now, parts: mood === 'omits' ? [] : parts })
    } catch (error) {
      report({ state: 'failed', problem: (error as Error).message })
    }
  }

  #open({ repository, password }: RepositoryAccess): Repository {
    if (this.outage !== null) throw new ResticError(this.outage)
    const found = this.repositories.get(repository)
    if (found === undefined) throw new ResticError('there is no repository', 'missing')
    if (found.password !== password) throw new ResticError('wrong password', 'password')
    return found
  }

  #save(repository: Repository, tags: readonly string[] = []): Awaited<ReturnType<Store['saveCluster']>> {
    if (repository.isLocked) throw new ResticError('the repository is locked', 'locked')
    const snapshot = String(++this.writes).padStart(64, '0')
    repository.snapshots.push({ id: snapshot, at: this.now, tags })
    return { snapshot, files: 1, bytes: 100, addedBytes: 10 }
  }

  #check(): void {
    if (!this.isChecked) return
    const {
      stored,
      shop: { backups, jobs }
    } = this
    const ofVolumes = backups.filter(hasData)
    if (this.capabilities.includes(DEFAULT_BACKUPS))
      for (const [node, mood] of Object.entries(this.moods)) if (mood === 'down') this.#excused.add(node)
    const invariants = {
      'each record has its snapshots': this.recorded.every(id => stored.includes(id)),
      'each record has the volumes of all nodes that were up': ofVolumes.every(({ parts }) =>
        ['a', 'b'].every(node => this.#excused.has(node) || parts.some(({ name }) => name === `shop_${node}`))
      ),
      'a snapshot has one record, with its time, and behind all newer data': ofVolumes.every(
        (one, index) =>
          one.beforeRelease === undefined ||
          (ofVolumes.slice(index + 1).every(({ at }) => at < one.at) &&
            one.at === this.rows.get(`shop.before-${one.beforeRelease}`)?.definition['at'])
      ),
      'the last good backup stays': !this.#hadData || ofVolumes.length > 0,
      'a restored cluster finds its newest backup': this.#saved?.newest.every(id => stored.includes(id)) ?? true,
      'only nodes of the application get its password': jobs.every(({ node }) => node !== 'c')
    }
    this.#hadData ||= ofVolumes.length > 0
    this.#violations.push(...Object.entries(invariants).flatMap(([text, holds]) => (holds ? [] : [text])))
  }

  #start(): { readonly holder: Holder; readonly context: BackupContext } {
    const effect: Effect = async happen => {
      await null
      if (this.holder !== holder) throw new Error('this process is dead')
      const fault = this.faults.shift() ?? null
      if (fault?.startsWith('crash') === true) this.#process = this.#start()
      if (fault === 'refused' || fault === 'crash-before') throw new Error(fault)
      const result = happen()
      this.#check()
      if (fault !== null) throw new Error(fault)
      return result
    }
    const holder: Holder = new Holder(
      access => this.#store(access, effect),
      () => this.now
    )
    return { holder, context: this.#context(effect) }
  }

  #context(effect: Effect): BackupContext {
    const view = (): BackupView => this.view
    const resources = {
      create: (kind: string, name: string, fields: NewResource) => effect(() => this.put(kind, name, fields)),
      change: ({ id }: ResourceRow, revise: (row: ResourceRow) => ResourceChange) =>
        effect(() => {
          const row = this.rows.get(id) ?? assert.fail()
          this.put(row.kind, id, { ...row, ...revise(row) })
        }),
      remove: ({ id }: ResourceRow) => effect(() => this.remove(id))
    }
    return {
      get view() {
        return view()
      },
      config: config.parse({ keepLast: 1, keepHourly: 0, keepDaily: 0, keepWeekly: 0, keepMonthly: 0 }),
      signal: new AbortController().signal,
      log: () => {},
      refresh: () => effect(() => {}),
      resources: resources as unknown as BackupContext['resources'],
      secret: async name => this.secrets.get(name) ?? Promise.reject({ code: 'HIVE_SECRET_UNKNOWN' }),
      writeSecret: (name, value) =>
        effect(() => {
          this.secrets.set(name, String(value))
        }),
      removeSecret: name =>
        effect(() => {
          this.secrets.delete(name)
        }),
      backup: { save: () => effect(() => {}), recoveryKeys: async () => [this.recoveryKey] }
    }
  }

  #store(access: RepositoryAccess, effect: Effect): Store {
    const change = (happen: (repository: Repository) => void): Promise<void> =>
      effect(() => {
        happen(this.#open(access))
        this.writes++
      })
    const unlock = (): Promise<void> =>
      change(repository => {
        repository.isLocked = false
      })
    return {
      unlock,
      probe: () => effect(() => this.#open(access)),
      snapshotIds: () => effect(() => [...this.#open(access).snapshots]),
      check: (_bytes, part) =>
        this.readsHang
          ? new Promise(() => {})
          : effect(() => {
              this.#open(access)
              if (part !== undefined && access.repository.endsWith(SHOP)) this.reads.push(`${part.number}/${part.of}`)
              const damage = this.damage.get(access.repository)
              if (damage !== undefined && (part?.of !== 30 || part.number === damage.part) && damage.reads-- > 0)
                throw new ResticError('a wrong hash', 'damaged')
            }),
      create: () =>
        effect(() =>
          this.repositories.set(access.repository, { password: access.password, snapshots: [], isLocked: false })
        ),
      expectOneKey: async () => {
        if (this.remains.has(access.repository)) throw new ResticError('two keys', 'damaged')
      },
      snapshots: () => effect(() => [...this.#open(access).snapshots]),
      forget: async ids => {
        await change(repository => {
          repository.isLocked = true
        })
        for (const id of ids)
          await change(repository => {
            repository.snapshots = repository.snapshots.filter(one => one.id !== id)
          })
        await unlock()
        if (this.pruneError !== null && access.repository.endsWith(SHOP)) throw this.pruneError
      },
      saveCluster: async ({ write, tags, passwords }) => {
        await write('')
        const newest = this.view.subjects[SHOP]?.backups.find(hasData)?.parts.map(({ snapshot }) => snapshot) ?? []
        const state = { rows: new Map(this.rows), secrets: new Map(this.secrets), newest }
        return await effect(() => {
          const saved = this.#save(this.#open(access), tags)
          this.#saved = state
          this.passwords = passwords
          return saved
        })
      }
    }
  }
}
