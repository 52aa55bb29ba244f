/**
 * Installs a volume or machine from the backup that its field `restored` names. An interrupted restore begins again.
 */
import { join } from 'node:path'
import { hasDisks, isFirstInstallation, type RestoredFrom, type UnreadableFact } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import { isDamaged } from '@hivemind/system/restic'
import { isQemuMachine, isVolume, type Vm } from '../../shared/vm.ts'
import { CodedError, DisksBusyError, type ReportProgress } from '../driver.ts'
import { removeTree } from '../os/files.ts'
import type { GuestPlace } from '../own-driver.ts'
import { pointOf } from '../volumes/driver.ts'
import { writtenBytesAt } from '../volumes/mounts.ts'
import { restoreDisks } from './machines.ts'
import { Repository } from './repository.ts'
import { recordUnreadable } from './salvage.ts'
import { restoreVolume } from './volumes.ts'

const POLL_MS = 1_000
/** restic 0.14 waits for a silent server for ever. */
const STALL_MINUTES = 15
/** Progress is shown only from this amount on, because making the file system also writes some bytes. */
const SHOWN_BYTES_MIN = 16 * 1_048_576

/** Only the first installation comes from the backup. Later ones are empty, or begin with the image. */
export const backupOf = (vm: Vm): RestoredFrom | undefined => (isFirstInstallation(vm) ? vm.restored : undefined)

/** What a restore reads from the cluster: the password of the repository, and whether the guest is still wanted. */
interface Cluster {
  readonly secret: (name: string) => Promise<string>
  readonly reportDamage: (secret: string) => void
  readonly find: (id: string) => Vm | null
}

/** It does not quote restic, whose words name files, and differ between attempts. */
function damageError(vm: Vm, isSalvage: boolean): Error {
  const where = isSalvage ? ' in a part that all files need, such as its index' : ''
  const orElse = isVolume(vm) && !isSalvage ? ', or add --salvage to restore all that is still readable' : ''
  return new CodedError('damaged-backup', `its backup is damaged${where}; choose another backup with --at${orElse}`)
}

/** @returns for a salvage, what it has left out */
export async function restoreGuest(
  place: GuestPlace,
  from: RestoredFrom,
  node: Cluster,
  signal: AbortSignal,
  say: ReportProgress
): Promise<UnreadableFact | undefined> {
  const { vm } = place
  const { snapshot, salvage = false } = from
  if (!isVolume(vm) && !isQemuMachine(vm)) throw new Error(`the ${vm.driver} driver does not support backups`)
  const { secret } = vm
  if (secret === undefined) throw new Error('no secret is specified to open its backup')
  const end = new AbortController()
  const cacheDir = join(place.directory, 'restic')
  let downloaded = 0
  const repository = new Repository(await node.secret(secret), {
    onDamage: () => node.reportDamage(secret),
    cacheDir,
    signal: AbortSignal.any([signal, end.signal]),
    advance: bytes => {
      downloaded += bytes
    }
  })
  const begunMs = performance.now()
  let last = { bytes: 0, atMs: begunMs }
  let writtenBefore = 0
  const look = (): void => {
    const now = node.find(vm.id)
    if (now?.parent !== vm.parent || !hasDisks(now) || backupOf(now)?.snapshot !== snapshot)
      throw new DisksBusyError('its restore was cancelled')
    // The used space would not show progress, because restic allocates a whole file before it downloads any of it.
    const written = writtenBytesAt(pointOf(place))
    writtenBefore ||= written
    const bytes = downloaded + written - writtenBefore
    if (bytes !== last.bytes) last = { bytes, atMs: performance.now() }
    const seconds = Math.round((performance.now() - begunMs) / 1_000)
    if (bytes >= SHOWN_BYTES_MIN) say(`restoring its backup: ${formatSize(bytes)} in ${seconds} s`)
    if (performance.now() - last.atMs > STALL_MINUTES * 60_000)
      throw new Error(`no backup data has been received for ${STALL_MINUTES} minutes`)
  }
  const watch = setInterval(() => {
    try {
      look()
    } catch (error) {
      end.abort(error)
    }
  }, POLL_MS)
  try {
    if (isVolume(vm)) {
      const unreadable = await restoreVolume(repository, from, place)
      return salvage ? recordUnreadable(unreadable, place.directory) : undefined
    }
    await restoreDisks(repository, snapshot, place)
    return undefined
  } catch (error) {
    throw isDamaged(error) ? damageError(vm, salvage) : error
  } finally {
    clearInterval(watch)
    await removeTree(cacheDir)
  }
}
