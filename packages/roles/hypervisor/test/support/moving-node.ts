/** Moves the disks of stopped guests between two directories, over a real connection and with the checks of a node. */
import { mkdirSync, mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { fetchChecked } from '../../src/hypervisor/guests/moves/mover.ts'
import type { Driver, Guest } from '../../src/hypervisor/own-driver.ts'
import type { OfferedDisks } from '../../src/hypervisor/transfer/file-server.ts'
import { PeerTransfer } from '../../src/hypervisor/transfer/peer-transfer.ts'
import { volumeFile } from '../../src/hypervisor/volumes/driver.ts'
import { mountAt } from '../../src/hypervisor/volumes/file-system.ts'
import { unmountAt } from '../../src/hypervisor/volumes/mounts.ts'
import { restoreVm } from '../../src/shared/vm.ts'

export const HOST = '127.0.0.1'

interface MoveOptions {
  /** Whether the sender offers file systems only as a whole. */
  readonly isWhole?: boolean
}

export class MovingNode {
  offered: OfferedDisks | null = null
  readonly transfer = new PeerTransfer({
    self: () => 'B',
    secret: async () => Buffer.from('secret'),
    imageFile: () => null,
    imageSources: () => [],
    disksOf: () => this.offered,
    log: () => {},
    changed: () => {}
  })
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
  }

  /** One without disks, in a directory of its own. */
  guest(definition: Readonly<Record<string, unknown>>, more: Partial<Guest> = {}): Guest {
    const node = mkdtempSync(join(this.#directory, 'node-'))
    const disks = join(node, 'disks')
    const directory = join(node, 'guests', 'V')
    for (const path of [disks, directory]) mkdirSync(path, { recursive: true })
    const { signal } = new AbortController()
    return {
      vm: restoreVm('V', 'v', definition),
      image: null,
      links: [],
      log: () => {},
      signal,
      ...more,
      disks,
      directory
    }
  }

  /** A place for the same guest on another node. */
  next(guest: Guest): Guest {
    return this.guest({}, guest)
  }

  async move(from: Guest, to: Guest, driver: Driver, { isWhole = false }: MoveOptions = {}): Promise<void> {
    await this.transfer.serve(HOST, 0)
    this.offered = {
      directory: from.disks,
      guestDirectory: from.directory,
      isRunning: false,
      fileSystem: isWhole ? undefined : driver.fileSystem?.name
    }
    const node = { transfer: this.transfer }
    await fetchChecked(to, driver, { host: HOST, port: this.transfer.port }, node, to.signal)
  }
}

/** Work with the files of a volume, as root on its node can. */
export async function inVolume<Result>(
  volume: Pick<Guest, 'disks' | 'directory'>,
  work: (root: string) => Result | Promise<Result>
): Promise<Result> {
  const point = join(volume.directory, 'by-hand')
  await mountAt(volumeFile(volume), point)
  try {
    return await work(point)
  } finally {
    await unmountAt(point)
  }
}
