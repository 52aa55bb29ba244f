/** The images of a hypervisor, with real files and connections. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { ImageStore } from '../../../src/hypervisor/images/image-store.ts'
import { PeerTransfer } from '../../../src/hypervisor/transfer/peer-transfer.ts'
import type { Image } from '../../../src/shared/image.ts'

export class StoreNode {
  readonly id: string
  readonly peers: StoreNode[] = []
  readonly store: ImageStore
  readonly transfer: PeerTransfer
  /** Through which others reach it, if not directly. */
  proxy: { readonly port: number } | null = null
  fetches = 0

  /** @param images - those in the log */
  constructor(id: string, directory: string, images: readonly Image[]) {
    this.id = id
    const disks = join(directory, id, 'disks')
    mkdirSync(disks, { recursive: true })
    this.transfer = new PeerTransfer({
      self: () => id,
      secret: async () => Buffer.from('secret'),
      disksOf: () => null,
      log: () => {},
      changed: () => {},
      imageFile: sha256 => this.store.fileOf(sha256),
      imageSources: sha256 =>
        this.peers
          .filter(({ store }) => store.hashes.includes(sha256))
          .map(({ id, transfer, proxy }) => ({ name: id, host: '127.0.0.1', port: (proxy ?? transfer).port }))
    })
    this.store = new ImageStore({
      self: () => id,
      directory: () => join(directory, id, 'images'),
      images: () => images,
      disks: () => [disks],
      others: () => this.peers.map(({ id, store }) => ({ id, reachable: true, images: store.hashes })),
      fetch: async request => {
        this.fetches++
        await this.transfer.fetchImage(request)
      },
      log: () => {},
      changed: () => {}
    })
  }
}
