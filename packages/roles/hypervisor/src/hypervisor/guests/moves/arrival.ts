/** Checks a guest that arrives from another node. That node may be compromised, so all that it sends is untrusted. */
import { type Vm, withDefinition } from '../../../shared/vm.ts'
import { type Driver, type GuestPlace, MoveRefusedError } from '../../driver.ts'
import { UnpackError } from '../../os/tar.ts'
import { ChangedDiskError } from '../../os/untrusted-paths.ts'
import type { MovePeer, NodeServices } from '../services.ts'

/** @throws {MoveRefusedError} for disks that could lead to files of this node */
export async function fetchChecked (
  place: GuestPlace, driver: Driver, { host, port }: MovePeer,
  node: Pick<NodeServices, 'transfer' | 'isUpgradeFinished'>, signal: AbortSignal
): Promise<void> {
  const fileSystem = driver.fileSystem &&
    { name: driver.fileSystem.name, point: driver.fileSystem.pointOf(place), mayBeWhole: !node.isUpgradeFinished() }
  try {
    await node.transfer.fetchDisks(place.vm, host, port, { directory: place.disks, fileSystem }, signal)
    driver.checkDisks?.(place)
  } catch (error) {
    const isFinal = error instanceof ChangedDiskError || error instanceof UnpackError
    throw isFinal ? new MoveRefusedError(error.message) : error
  }
}

/**
 * A running guest must be received with the definition that it was started with, which only its node knows. That
 * definition is untrusted, so it may add no network, and cannot change the driver or the storage.
 *
 * @throws {MoveRefusedError}
 */
export function startedGuest (vm: Vm, driver: Driver, definition: Readonly<Record<string, unknown>>): Vm {
  if (driver.migration === undefined)
    throw new MoveRefusedError(`the other node offers it while it runs, and the driver ${vm.driver} moves no such guest`)
  const started = { ...withDefinition(vm, definition), driver: vm.driver, storage: vm.storage }
  const other = started.networks.find(({ network }) => !vm.networks.some(card => card.network === network))
  if (other === undefined) return started
  throw new MoveRefusedError(`it runs in the network ${other.network}, which its definition does not have; ` +
    `first run: hivemind vm reboot ${vm.name}`)
}

/**
 * A replica with rights on its node starts afresh from its image after a move. With the other node's files, it could
 * run that node's programs here with those rights. Its data is in its volumes, which do move.
 */
export const leavesFilesBehind = ({ replica }: Vm): boolean =>
  replica?.runtime?.hostNetwork === true || replica?.runtime?.unconfined === true ||
  Object.values(replica?.rights ?? {}).some(right => Array.isArray(right) ? right.length > 0 : right === true)
