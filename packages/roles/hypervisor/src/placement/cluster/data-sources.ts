/** What exists of the data of volumes and machines, as the advice of `@hivemind/contracts` needs it. Pure. */
import {
  applicationOfVolume,
  backupsOf,
  type DataSources,
  dataSourcesOf,
  permits,
  type RecoveryAdvice,
  recoveryAdvice,
  type VolumeIdentifier
} from '@hivemind/contracts'
import { hivemind, type Step, step } from '@hivemind/role'
import { formatMoment } from '@hivemind/system'
import { identifierOf } from '../../shared/advice.ts'
import { isVolume, type Vm, type Volume } from '../../shared/vm.ts'
import type { PlacementView } from '../view.ts'
import { groupOf } from './groups.ts'

export function sourcesOf(volumes: readonly VolumeIdentifier[], view: PlacementView, now: number): DataSources[] {
  const nodes = [...view.members.values()].map(member => ({ ...member, facts: view.hosts.get(member.id)?.facts }))
  const cluster = { resources: [...view.rows.values()], nodes, now, formatMoment }
  return volumes.map(volume => dataSourcesOf(volume, cluster))
}

/** The advice for a volume and for those that have to come back with it. */
export const adviceFor = (volume: Volume, view: PlacementView, now: number): RecoveryAdvice | undefined =>
  recoveryAdvice(sourcesOf(partnersOf(volume, view).map(identifierOf), view, now))

/** The way back for a virtual machine whose node is away or has left. @returns undefined if it has no backup */
export function machineRecovery({ name, parent }: Vm, view: PlacementView, now: number): readonly Step[] | undefined {
  const [backup] = backupsOf({ subject: `vm/${name}`, names: [name], now }, [...view.rows.values()])
  if (backup === undefined) return undefined
  const node = view.hosts.get(parent)?.name
  const choice = node === undefined ? 'Lose' : `Bring ${node} back, or lose`
  return [step(`${choice} the data written after ${formatMoment(backup.at)}: `, hivemind`vm restore-backup ${name}`)]
}

/** Without a container, nothing tells which volumes of an application run together, so all unmounted ones count. */
function partnersOf(volume: Volume, view: PlacementView): readonly Volume[] {
  const group = groupOf(volume, view)
  const app = applicationOfVolume(volume)
  if (group.length > 0) return group.filter(isVolume)
  if (app === undefined) return [volume]
  return [...view.vms.values()]
    .filter(isVolume)
    .filter(one => applicationOfVolume(one) === app && permits(one, 'restore') && groupOf(one, view).length === 0)
}
