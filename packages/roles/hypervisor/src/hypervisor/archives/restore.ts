/** Installs an imported guest or volume from the archive that its node has unpacked. */
import { createReadStream, existsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { isFirstInstallation } from '@hivemind/contracts'
import { volumeEntry } from '../../shared/archive.ts'
import type { Vm } from '../../shared/vm.ts'
import { sizeOf } from '../../shared/volume.ts'
import { unpackTree } from '../os/tar.ts'
import type { Driver, Guest } from '../own-driver.ts'
import { withEnoughRoom } from '../transfer/disks.ts'
import { makeVolume } from '../volumes/driver.ts'
import { restoreMachine } from './machines.ts'

/** Where archives are put together and unpacked. @param main - the directory of the role */
export const archivesIn = (main: string): string => join(main, 'archives')

/** Only the first installation comes from the archive. Later ones begin with the image, as for any guest. */
export const importOf = (vm: Vm): Vm['imported'] => (isFirstInstallation(vm) ? vm.imported : undefined)

/** Make the disks of a new installation. */
export async function provision(guest: Guest, driver: Driver): Promise<void> {
  const from = importOf(guest.vm)
  if (from === undefined || from.image !== undefined) return await driver.provision(guest)
  const directory = join(archivesIn(dirname(dirname(guest.directory))), from.id)
  if (!existsSync(directory)) throw new Error('this node does not have its archive; remove it, and import it again')
  if (from.volume === undefined) return await restoreMachine(guest, directory)
  const path = join(directory, volumeEntry(from.volume))
  const fill = async (content: string): Promise<void> => await unpackTree(createReadStream(path), content, guest.signal)
  await withEnoughRoom(sizeOf(guest.vm), async sizeMiB => await makeVolume(guest, fill, sizeMiB))
}
