/** The model of rollouts, with real steps of `placement` whose writes are lost or arrive late. */
import { PROTECTED_VOLUMES } from '@hivemind/contracts'
import type { ResourceRow, RoleFact, RoleState } from '@hivemind/role'
import { Model } from '../../packages/roles/deployer/test/model/model.ts'
import { type PlacementView, trackPlacement } from '../../packages/roles/hypervisor/src/placement/view.ts'
import { NETWORKS_FEATURE } from '../../packages/roles/hypervisor/src/shared/exposure.ts'
import { RUN_OPTIONS } from '../../packages/roles/hypervisor/src/shared/run-options.ts'
import { PROTECTION_FEATURE } from '../../packages/roles/hypervisor/src/shared/volume.ts'
import { expectOneState } from '../../packages/roles/hypervisor/test/support/records.ts'

export const VOLUMES = ['data', 'wal', 'files']
export const NAMES = VOLUMES.map(name => `volume.shop_${name}`)
const OFFER = {
  cpus: 8,
  memoryMiB: 8_192,
  drivers: ['container', 'hivemind-volume'],
  storages: { local: { freeMiB: 1e6 } },
  features: ['replicas', 'wireguard', RUN_OPTIONS, NETWORKS_FEATURE, PROTECTION_FEATURE]
}

export class PlacedModel extends Model {
  /** The chance that a write meets a crash. */
  risk = 0
  #late: Array<{ readonly at: number; readonly fact: RoleFact }> = []

  override get view(): RoleState {
    return { ...super.view, capabilities: [PROTECTED_VOLUMES] }
  }
  get volumes(): readonly ResourceRow[] {
    return this.log.rows.filter(({ name }) => NAMES.includes(name))
  }

  get placementView(): PlacementView {
    const { members, resources, feeds, self } = this.view
    const offers = feeds.map(row => (row.topic === 'hypervisors' ? { ...row, facts: { node: OFFER } } : row))
    const tracker = trackPlacement()
    tracker.apply({
      members: { put: members, drop: [] },
      resources: { put: resources, drop: [] },
      feeds: { put: offers, drop: [] }
    })
    const view = tracker.view({ self, degraded: false })
    for (const vm of view.vms.values()) expectOneState(vm)
    return view
  }

  pick<One>(all: readonly One[]): One {
    return all[Math.floor(this.random() * all.length)] as One
  }

  /** From now on, the writes of both roles meet crashes of their holder or of the leader. */
  beginCrashes(): void {
    this.risk = 0.3
    this.fault = () => (this.random() < this.risk ? (this.random() < 0.5 ? 'holder' : 'leader') : null)
  }

  send(fact: RoleFact): void {
    if (this.random() >= this.risk) this.log.apply(fact)
    else if (this.random() < 0.5) this.#late.push({ at: this.now + 10_000 * this.random() ** 3, fact })
  }

  deliverLateWrites(): void {
    const due = this.#late.filter(({ at }) => at <= this.now)
    this.#late = this.#late.filter(({ at }) => at > this.now)
    for (const { fact } of due) this.log.apply(fact)
  }
}
