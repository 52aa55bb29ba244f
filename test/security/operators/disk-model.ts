/** The shared log with disks: nodes fill, keep and wipe them, and the real steps of `placement` exchange them. */
import {
  BACKUP_RECORD,
  isMarked,
  JOBS,
  type Plan,
  PROTECTED_VOLUMES,
  ROUTE_ACCESS,
  RULE_OWNERS,
  RUNTIME_OPTIONS,
  replacementSets,
  STORED_VARIABLES
} from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import { ADMIN, compiled, type Services } from '../../../packages/roles/deployer/test/deployer.ts'
import { ModelClient } from '../../../packages/roles/deployer/test/model/client.ts'
import { stepReplacements } from '../../../packages/roles/hypervisor/src/placement/replacements/step.ts'
import { type Caller, SharedLog } from './shared-log.ts'

const CAPABILITIES = [JOBS, PROTECTED_VOLUMES, ROUTE_ACCESS, RULE_OWNERS, RUNTIME_OPTIONS, STORED_VARIABLES]
const DISK_FACT = { state: 'stopped', install: 1, problem: '' }
const KEPT_FACT = { why: 'replaced', install: 1, origin: 0, run: null, isShared: false, deleteAt: 0 }

export class DiskModel extends SharedLog {
  /** Every volume that a node has had, by ID. */
  readonly #disks = new Map<string, ResourceRow>()
  /** The markers in disks, by their ID, and in backups, by their subject. */
  readonly #markers = new Map<string, string>()

  override get view(): RoleState {
    const { feeds, ...rest } = super.view
    const withDisks = feeds.map(row =>
      row.topic === 'guests' ? { ...row, facts: { ...row.facts, ...this.#diskFactsOf(row.origin) } } : row
    )
    return { ...rest, feeds: withDisks, capabilities: CAPABILITIES }
  }

  protected override get stateForAsks() {
    const feeds = this.view.feeds.filter(({ topic }) => topic === 'guests')
    return { ...super.stateForAsks, feeds, capabilities: CAPABILITIES }
  }

  #diskFactsOf(node: string): Record<string, object> {
    const disks = [...this.#disks.values()].filter(({ parent }) => parent === node)
    return Object.fromEntries(
      disks.map(({ id, name, definition }) => {
        const kept = this.log.get(id) === undefined ? { ...KEPT_FACT, id, name } : undefined
        return [id.toLowerCase(), definition['installed'] ? { ...DISK_FACT, kept } : { ...DISK_FACT, install: 0 }]
      })
    )
  }

  override async tick(): Promise<void> {
    for (const row of this.log.ofKind('vm')) if (row.name.startsWith('volume.')) this.#disks.set(row.id, row)
    if (replacementSets(this.log.rows).length > 0)
      for (const { fact } of stepReplacements(this.placementView, this.now)) this.send(fact)
    await super.tick()
  }

  volumeOf(app: string): ResourceRow | undefined {
    return this.log.find('vm', `volume.${app}_data`)
  }

  /** Write the name of an application into its volume, and back that up. */
  writeMarker(app: string): void {
    const volume = this.volumeOf(app) as ResourceRow
    const subject = `app/${app}`
    this.#markers.set(volume.id, app).set(subject, app)
    const parts = [{ type: 'volume', name: `${app}_data`, snapshot: 'a'.repeat(64), files: 1, bytes: 9, addedBytes: 9 }]
    const record = { subject, at: 1, secret: 'hivemind-backup.a', parts, isAdminOnly: isMarked(volume) }
    this.log.create(BACKUP_RECORD.name, app, record)
  }

  markerIn(app: string): string | undefined {
    const volume = this.volumeOf(app)
    return volume && this.#markers.get(Object(volume.definition['restored']).subject ?? volume.id)
  }

  /** The input of `app-apply`. */
  fileFor(app: string, services: Services): object {
    return { application: compiled(services, app), version: new ModelClient(this.log, app).app.version }
  }

  /** Give an order to the deployer, and wait until the cluster has carried it out. */
  async order(verb: string, input: object, caller: Caller = ADMIN): Promise<Plan> {
    const plan = (await this.ask(`app-${verb}`, input, caller)) as Plan
    const client = new ModelClient(this.log, plan.app)
    await this.until(() => {
      const { wanted, rollout, removing } = client.app
      const isDone = client.row === undefined || (!removing && rollout?.release === wanted && rollout.phase === 'done')
      return isDone && replacementSets(this.log.rows).length === 0
    })
    for (let index = 0; index < this.log.index;) {
      index = this.log.index
      await this.wait(4_000)
    }
    return plan
  }
}
