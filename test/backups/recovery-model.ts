/**
 * The model of rollouts with disks, the real decisions of `placement`, and the real asks of both roles behind a small
 * command line. The content of a disk is the time of its last write, and 0 if it is empty.
 */
import { Readable } from 'node:stream'
import { parseArgs } from 'node:util'
import { checkAccepted, type Loss } from '@hivemind/base'
import {
  BACKUP_RECORD,
  diskLabelOf,
  hasDisks,
  isMoving,
  lifeOf,
  linkOf,
  moveLabelOf,
  type Plan,
  permits,
  type Received,
  restoredFrom,
  wasCompleted
} from '@hivemind/contracts'
import type { Problem, ResourceRow, RoleFact, RoleState } from '@hivemind/role'
import { orderAsks } from '../../packages/roles/deployer/src/commands/orders.ts'
import { OrderQueue } from '../../packages/roles/deployer/src/orders/queue.ts'
import { compiled, type Services } from '../../packages/roles/deployer/test/deployer.ts'
import { awaitsSwitch } from '../../packages/roles/hypervisor/src/placement/cluster/replacement-sets.ts'
import { keptAsks } from '../../packages/roles/hypervisor/src/placement/commands/disks/kept-disks.ts'
import { promotionAsks } from '../../packages/roles/hypervisor/src/placement/commands/disks/promotions.ts'
import { restoreAsks } from '../../packages/roles/hypervisor/src/placement/commands/disks/restores.ts'
import { volumeAsks } from '../../packages/roles/hypervisor/src/placement/commands/disks/volumes.ts'
import { reviseWithGroup } from '../../packages/roles/hypervisor/src/placement/guests/group-revisions.ts'
import { placementProblems } from '../../packages/roles/hypervisor/src/placement/problems.ts'
import { stepReplacements } from '../../packages/roles/hypervisor/src/placement/replacements/step.ts'
import { ClusterCapacity } from '../../packages/roles/hypervisor/src/placement/scheduler/rank.ts'
import { yieldsToPromotion } from '../../packages/roles/hypervisor/src/placement/standbys/promotion.ts'
import { StandbyUpkeep } from '../../packages/roles/hypervisor/src/placement/standbys/upkeep.ts'
import { savedFacts } from '../../packages/roles/hypervisor/src/shared/kept.ts'
import { PlacedModel } from '../rig/fixtures/placed-model.ts'

interface Disk {
  readonly row: ResourceRow
  writtenAt: number
  readonly received?: Received | undefined
}

const PLACEMENT_ASKS = { ...keptAsks, ...promotionAsks, ...restoreAsks, ...volumeAsks }
const [TEXT, TEXTS, FLAG] = [{ type: 'string' }, { type: 'string', multiple: true }, { type: 'boolean' }] as const
const OPTIONS = {
  volume: TEXT,
  at: TEXT,
  as: TEXT,
  node: TEXT,
  reason: TEXT,
  empty: TEXTS,
  app: TEXT,
  force: FLAG,
  undo: FLAG,
  cancel: FLAG
}
const QUIET_TICKS = 6

export class RecoveryModel extends PlacedModel {
  /** What `apply` deploys. */
  file: Services = {}
  /** The IDs of the losses that commands accept. */
  accepted: readonly string[] = []
  /** By the ID of their resource. */
  readonly disks = new Map<string, Disk>()
  /** Whether nodes make no new disks and end no moves, so that a volume stays in its state. */
  isPaused = false
  readonly #upkeep = new StandbyUpkeep()
  readonly #orders = orderAsks(new OrderQueue(() => this.now))
  readonly #reports = new Map<string, Readonly<Record<string, unknown>>>()

  constructor() {
    super()
    for (const name of ['good', 'crashes'])
      this.log.create('image', name, { sha256: 'a'.repeat(64), bytes: 1, format: 'rootfs' })
  }

  override get view(): RoleState {
    const view = super.view
    const feeds = view.feeds.map(row =>
      row.topic === 'guests' ? { ...row, facts: { ...row.facts, ...this.#reports.get(row.origin) } } : row
    )
    return { ...view, feeds }
  }

  override get problems(): readonly Problem[] {
    return [...super.problems, ...placementProblems(this.placementView, this.now, [])]
  }

  /** The content of each volume under a working replica; undefined if there is no such replica. */
  get served(): readonly number[] | undefined {
    const one = this.containers.find(one => one.volumes.length > 0 && one.answers(this.now) && this.log.get(one.row.id))
    const disks = this.volumes
      .flatMap(({ id }) => this.disks.get(id) ?? [])
      .filter(({ row }) => row.parent === one?.row.parent)
    return this.client.app.serving > 0 && disks.length === one?.volumes.length
      ? disks.map(disk => disk.writtenAt)
      : undefined
  }

  /** @returns the new content of all volumes */
  write(): number {
    this.now += 1_000
    for (const disk of this.volumes.flatMap(({ id }) => this.disks.get(id) ?? [])) disk.writtenAt = this.now
    return this.now
  }

  backUp(): void {
    const parts = this.volumes.map(({ name }) => ({
      type: 'volume',
      name: name.replace('volume.', ''),
      snapshot: 'a'.repeat(64),
      files: 1,
      bytes: 1,
      addedBytes: 1
    }))
    this.log.create(BACKUP_RECORD.name, `shop-${this.now}`, { subject: 'app/shop', at: this.now, secret: 's', parts })
  }

  transfer(): void {
    for (const row of this.log.ofKind('vm')) {
      const { id = '', handover } = linkOf(lifeOf(row)) ?? {}
      const { writtenAt } = this.disks.get(id) ?? {}
      if (writtenAt !== undefined) this.disks.set(row.id, { row, writtenAt, received: { at: this.now, handover } })
    }
  }

  removeNode(name: string): void {
    this.nodes.splice(this.nodes.indexOf(this.node(name)), 1)
    for (const row of this.log.rows.filter(({ parent }) => parent === name)) this.log.change(row, {}, '')
  }

  /** Run until nothing happens any more, and do so again after each of these pauses, in which timers run out. */
  async settle(pausesMs: readonly number[] = [6_000, 6_000, 70_000, 70_000]): Promise<void> {
    for (const pauseMs of [0, ...pausesMs]) {
      this.now += pauseMs
      let index = this.log.index
      let quiet = 0
      await this.until(() => {
        ;[index, quiet] = [this.log.index, index === this.log.index ? quiet + 1 : 0]
        return quiet > QUIET_TICKS
      })
    }
  }

  #factOf(row: ResourceRow): object {
    const record = lifeOf(row)
    const isStandby = linkOf(record) !== undefined
    if (!hasDisks(record)) this.disks.delete(row.id)
    else if (!this.disks.has(row.id) && !isStandby && !wasCompleted(record) && !this.isPaused)
      this.disks.set(row.id, { row, writtenAt: restoredFrom.safeParse(row.definition['restored']).data?.at ?? 0 })
    const disk = this.disks.get(row.id)
    if (disk !== undefined) this.disks.set(row.id, { ...disk, row })
    return {
      state: 'stopped',
      install: disk ? diskLabelOf(record).install : 0,
      received: isStandby ? disk?.received : undefined,
      problem: !disk && hasDisks(record) && wasCompleted(record) ? 'its disks are not on this node' : '',
      refused: isMoving(record) && !this.isPaused ? moveLabelOf(record) : 0
    }
  }

  #report(): void {
    for (const { name: node } of this.nodes.filter(({ downSince }) => downSince === null)) {
      const own = this.log.ofKind('vm').filter(({ name, parent }) => parent === node && name.startsWith('volume.'))
      const left = [...this.disks.values()].filter(({ row }) => row.parent === node && !this.log.get(row.id))
      this.#reports.set(
        node,
        Object.fromEntries([
          ...own.map(row => [row.id.toLowerCase(), this.#factOf(row)]),
          ...left.flatMap(({ row }) => keptFacts(row))
        ])
      )
    }
  }

  protected override place(): void {
    this.#report()
    const view = this.placementView
    for (const { fact } of [...stepReplacements(view, this.now), ...this.#upkeep.step(view, this.now, () => {})])
      this.send(fact)
    const capacity = new ClusterCapacity(view)
    for (const vm of view.vms.values()) {
      const row = this.log.get(vm.id)
      if (row === undefined || row !== view.rows.get(vm.id)) continue
      if (!permits(vm, 'tend') || (vm.parent === '' && awaitsSwitch(vm, view))) continue
      const due = reviseWithGroup(vm, view, capacity)
      if (due !== null && !yieldsToPromotion(vm, due, view)) this.log.change(row, due.change, due.parent)
    }
  }

  /** The part of an ask's context that these asks use. */
  #context(viewOf: () => unknown, dryRun: boolean): never {
    const { log } = this
    const propose = async (fact: RoleFact): Promise<object> => {
      // A kept disk returns under its former ID, which the log of the model would replace.
      if (fact.type === 'resource-created' && this.disks.has(fact.body.id))
        log.create(fact.body.kind, fact.body.name, fact.body.definition, fact.body)
      else if (log.apply(fact) !== null) throw new Error(`the log refuses ${JSON.stringify(fact)}`)
      this.#report()
      return { index: log.index }
    }
    const resources = {
      find: async (kind: string, name: string) => log.find(kind, name) ?? null,
      create: async (kind: string, name: string, { definition }: ResourceRow) => log.create(kind, name, definition),
      async change({ id }: ResourceRow, revise: (row: ResourceRow) => object) {
        const row = log.get(id) as ResourceRow
        await propose({ type: 'resource-changed', body: { ...row, ...revise(row), from: row.version } })
        return log.get(id)
      }
    }
    return {
      get view() {
        return viewOf()
      },
      dryRun,
      propose,
      resources,
      caller: { isAdmin: true, author: 'test' },
      requireAccepted: (losses: readonly Loss[]) => checkAccepted(losses, this.accepted),
      signal: new AbortController().signal,
      announce() {},
      refresh: async () => {},
      proposeAll: async (facts: RoleFact[]) => await Promise.all(facts.map(propose))
    } as never
  }

  async #ask(name: string, input: object, dryRun: boolean): Promise<Partial<Plan & { warning: string }>> {
    const ask = this.#orders[name] ?? PLACEMENT_ASKS[name]
    if (ask === undefined) throw new Error(`the model has no ${name}`)
    const viewOf = (): unknown =>
      name in this.#orders ? this.view : { ...this.placementView, capabilities: this.view.capabilities }
    const answer = (await ask.answer(ask.input.parse(input) as never, this.#context(viewOf, dryRun))) as object
    if (Symbol.asyncIterator in answer) await Readable.from(answer as AsyncIterable<unknown>).toArray()
    return answer
  }

  /** @returns the refusals and warnings of its plan. @throws if the command fails */
  async type(line: string, dryRun = false): Promise<readonly string[]> {
    const { positionals, values } = parseArgs({ args: line.split(' '), options: OPTIONS, allowPositionals: true })
    const [noun, verb, ...names] = positionals
    const { volume, ...options } = values
    const ask = noun === 'apply' ? 'app-apply' : `${noun}-${verb}`
    if (ask === 'node-remove') {
      this.removeNode(names.join())
      return []
    }
    const operands =
      noun === 'apply'
        ? { application: compiled(this.file), version: this.client.app.version }
        : ask === 'volume-adopt' || ask === 'volume-restore'
          ? { names }
          : { name: names.join() }
    const {
      refusals = [],
      warnings = [],
      warning = []
    } = await this.#ask(ask, { ...operands, ...options, ...(volume && { volumes: volume.split(',') }) }, dryRun)
    return [refusals, warnings, warning].flat()
  }
}

function keptFacts(row: ResourceRow): ReadonlyArray<readonly [string, unknown]> {
  const { id, name } = row
  const kept = {
    id,
    name,
    ...diskLabelOf(lifeOf(row)),
    why: '',
    run: null,
    isShared: false,
    addresses: [],
    deleteAt: 0
  }
  return [[id.toLowerCase(), { state: 'stopped', install: 0, problem: '', kept }], ...savedFacts({ row, needs: [] })]
}
