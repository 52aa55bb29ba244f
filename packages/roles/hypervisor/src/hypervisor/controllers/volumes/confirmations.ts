/**
 * Keeps containers off a volume whose standby may have taken its place while this node was away. Such a container would
 * confirm writes that the cluster never serves, so no timeout ends this wait.
 *
 * Nothing is stored: a container that still runs shows that only the role or its agent has restarted.
 */

import { replacementSets, rulesDuring } from '@hivemind/contracts'
import { notFound, type Problem } from '@hivemind/role'
import { isVolume, readVm, type Vm, type Volume } from '../../../shared/vm.ts'
import { resourceNameOf } from '../../../shared/volume.ts'
import type { Config } from '../../config.ts'
import type { Doubt } from '../../problem-types/guests.ts'
import { unconfirmedVolumeProblem } from '../../problems.ts'
import type { View } from '../../view.ts'

export interface ConfirmationSources {
  readonly view: () => Pick<View, 'here' | 'vms' | 'isFenced'>
  readonly storages: () => Config['storages']
  readonly hasCaughtUp: () => boolean
}

export class VolumeConfirmations {
  readonly #node: ConfirmationSources
  /** Names of the volumes on which a container has run in the life of this process, or that an admin has confirmed. */
  readonly #confirmed = new Set<string>()
  /** Names of the volumes for which a container has had to wait. */
  readonly #awaited = new Set<string>()

  constructor(node: ConfirmationSources) {
    this.#node = node
  }

  noteRunning({ volumes = [] }: Pick<Vm, 'volumes'>): void {
    for (const { name } of volumes) this.#confirmed.add(name)
  }

  /** Whether a container that is about to start must wait. */
  holdsBack({ volumes = [] }: Pick<Vm, 'volumes'>): boolean {
    const held = volumes.filter(({ name }) => this.#doubtAbout(name) !== null || this.#isFailingOver(name))
    for (const { name } of held) this.#awaited.add(name)
    return held.length > 0
  }

  /** An admin says that the volume is still current. @returns what follows from that */
  confirm(name: string, node: string, dryRun: boolean): string {
    if (this.#find(name) === null)
      throw notFound(`${node} has no volume "${name}"; run this on the node that reports it. Nothing was changed`)
    if (this.#isFailingOver(name)) throw new Error(`the standby of ${name} is taking its place. Nothing was changed`)
    if (this.#doubtAbout(name) === null) return `${name} is not waiting for confirmation on ${node}`
    if (!dryRun) this.#confirmed.add(name)
    return (
      `${name}: its containers ${dryRun ? 'would' : 'will'} start on ${node}. If its standby has taken its place, ` +
      'what they write will be missing when the other nodes return'
    )
  }

  problems(node: string): readonly Problem[] {
    return [...this.#awaited].flatMap(name => {
      const doubt = this.#doubtAbout(name)
      return doubt === null || this.#isFailingOver(name) ? [] : [unconfirmedVolumeProblem(name, node, doubt)]
    })
  }

  #doubtAbout(name: string): Doubt | null {
    const { view, storages, hasCaughtUp } = this.#node
    const volume = this.#confirmed.has(name) ? null : this.#find(name)
    // A shared storage has the stricter rule `isCurrent`, which nobody can overrule.
    if (volume?.standbySeconds === undefined || storages()[volume.storage]?.shared === true) return null
    if (!hasCaughtUp()) return 'old-log'
    return view().isFenced ? 'fenced' : null
  }

  /** The node may return between the order of a failover and the writes that stop its containers. */
  #isFailingOver(name: string): boolean {
    return replacementSets([...this.#node.view().vms.values()]).some(
      set => set.promotion === 'failover' && rulesDuring(set).start === 'waits' && set.names.has(resourceNameOf(name))
    )
  }

  #find(name: string): Volume | null {
    const row = [...this.#node.view().here.values()].find(one => one.name === resourceNameOf(name))
    const vm = row === undefined ? 'missing' : readVm(row)
    return typeof vm !== 'string' && isVolume(vm) ? vm : null
  }
}
