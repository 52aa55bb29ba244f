/** An image in a repository: its file and those of its layers, as a node has them, with their SHA-256 as names. */
import { rm } from 'node:fs/promises'
import { dirname, relative } from 'node:path'
import type { BackupJob, BackupPart } from '@hivemind/contracts'
import type { ImageStore } from '../images/image-store.ts'
import type { Repository } from './repository.ts'

export async function saveImage (repository: Repository, sha256: string, images: ImageStore): Promise<BackupPart> {
  const { signal, advance } = repository.use
  const { path, layers = [] } = await images.get(sha256, signal, () => advance(1))
  const directory = dirname(path)
  const paths = [sha256, ...new Set(layers.map(layer => relative(directory, layer.path)))]
  return await repository.save({ type: 'image', name: sha256, directory, paths })
}

export async function restoreImage (
  repository: Repository, { sha256: image, snapshot }: BackupJob['restoreImages'][number], images: ImageStore
): Promise<void> {
  await images.restore(image, repository.use.signal, async ({ sha256, path }) => {
    try {
      const found = await repository.download(snapshot, sha256 === image ? image : `layers/${sha256}`, path)
      if (found.sha256 !== sha256) throw new Error(`what the backup has is not the file ${sha256}`)
    } catch (error) {
      await rm(path, { force: true })
      throw error
    }
  })
}
