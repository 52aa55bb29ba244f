/** The standby of a `Bank`'s volume, and faults of its transfers. Changes the firewalls of the nodes. */
import { HOSTS } from '../support/app-hosts.ts'
import { runSystem } from '../support/cleanup.ts'
import { until } from '../support/fleet.ts'
import type { Bank } from './bank.ts'

export const VOLUME = 'bank_data'
/** The default of the hypervisor's setting `port`. */
const FILE_PORT = 7_456
const COPY_MS = 600_000

/** As `volume show` has it. */
export interface VolumeState {
  readonly id: string
  readonly node: string
  readonly usedPercent: number | null
  readonly standby: { readonly node: string; readonly receivedAt: number | null; readonly isBehind: boolean }
}

export class Standby {
  readonly #bank: Bank

  constructor(bank: Bank) {
    this.#bank = bank
  }

  async volume(): Promise<VolumeState> {
    return await until('the state of the volume', async () => {
      const ask = { role: 'placement', ask: 'volume-show', input: { name: VOLUME }, reads: true, deadlineMs: 3_000 }
      const reply = await this.#bank.agent.askRole(ask)
      return reply.type === 'reply' && (reply.reply.item.answer as unknown as VolumeState)
    })
  }

  /** Wait until the standby has all that was written before this call. */
  async caughtUp(): Promise<VolumeState> {
    const nowMs = Date.now()
    return await until(
      'a standby that has caught up',
      async () => {
        const volume = await this.volume()
        return (volume.standby.receivedAt ?? 0) > nowMs && volume
      },
      COPY_MS
    )
  }

  /** Let only so much of the transfers arrive, whichever node receives them. Agents and clients are not affected. */
  limit(kibPerSecond: number): void {
    const excess = kibPerSecond === 0 ? '' : `limit rate over ${kibPerSecond} kbytes/second`
    const rules = [
      'add table inet transfers',
      'delete table inet transfers',
      'add table inet transfers',
      'add chain inet transfers arriving { type filter hook input priority 0; }',
      ...(kibPerSecond === Infinity ? [] : [`add rule inet transfers arriving tcp sport ${FILE_PORT} ${excess} drop`])
    ]
    for (const host of HOSTS) runSystem(...this.#bank.cluster.network.prefix(host), 'nft', rules.join('; '))
  }

  async awaitProblem(type: string): Promise<void> {
    await until(`the problem ${type}`, async () =>
      (await this.#bank.agent.call('problem-list')).items.some(problem => problem.type === type)
    )
  }

  /** Wait until the node of a volume that was replaced keeps it, with no container on it. */
  async awaitKept({ id }: VolumeState): Promise<void> {
    await until('the kept disk', async () =>
      (await this.#bank.list<{ id: string; state: string }>('vm', 'disks')).some(
        one => one.id === id && one.state === 'stopped'
      )
    )
  }

  /** The same, and then free its space. */
  async discardKept(old: VolumeState): Promise<void> {
    await this.awaitKept(old)
    await until(
      'the deletion of the kept disk',
      async () => await this.#bank.hivemind('vm', 'discard', old.id, '--name', `volume.${VOLUME}`)
    )
  }
}
