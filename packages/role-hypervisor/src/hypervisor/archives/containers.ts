/**
 * The files of containers in archives. Those of the image and the changes are one tar file, which becomes an image when
 * it is imported. Volumes are tar files too: the kernel must not mount a file system that a stranger has made.
 */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { ARCHIVE_FILES, type ArchivedContent, volumeEntry } from '../../shared/archive.ts'
import { filesOf } from '../drivers/container/bundle.ts'
import { container } from '../drivers/container/driver.ts'
import { configOf, mountFiles, unmount } from '../drivers/container/files.ts'
import type { ImageConfig } from '../drivers/container/images/image-config.ts'
import type { Guest, GuestPlace } from '../drivers/driver.ts'
import { copyToFile } from '../images/copy-file.ts'
import { packFiles, packTree } from '../transfer/tree.ts'
import { mountVolume } from '../volumes/container-mounts.ts'
import { contentOf } from '../volumes/driver.ts'
import { whilePaused } from './pause.ts'

/**
 * Copy its files and volumes as they are at one moment. Nobody else may start or stop these containers meanwhile.
 *
 * @param others - containers that share a volume with it
 */
export async function copyContainer (
  guest: Guest, volumes: readonly string[], others: readonly GuestPlace[], directory: string
): Promise<ArchivedContent> {
  const running: GuestPlace[] = []
  for (const one of [guest, ...others]) if ((await container.status(one)).process === 'running') running.push(one)
  try {
    const root = running.includes(guest) ? filesOf(guest) : (await mountFiles(guest)).path
    if (!existsSync(root) || readdirSync(root).length === 0) throw new Error('its files are not mounted; reboot it')
    const trees = new Map<string, string>([[ARCHIVE_FILES.root, root]])
    for (const name of volumes) trees.set(volumeEntry(name), contentOf(await mountVolume(guest, name)))
    await whilePaused(running, async () => {
      for (const [name, tree] of trees) await copyToFile(packTree(tree, guest.signal), join(directory, name))
    })
    return { disks: [], config: ociConfig(await configOf(guest)) }
  } finally { if (!running.includes(guest)) await unmount(guest) }
}

function ociConfig (config: ImageConfig): Readonly<Record<string, unknown>> {
  const keys = (names: readonly string[] = []): object => Object.fromEntries(names.map(name => [name, {}]))
  const { entrypoint, command, environment, directory, user, stopSignal, volumes, ports, healthCheck: check } = config
  return {
    Entrypoint: entrypoint, Cmd: command, Env: environment, WorkingDir: directory, User: user, StopSignal: stopSignal,
    Volumes: keys(volumes), ExposedPorts: keys(ports),
    Healthcheck: check && {
      Test: ['CMD', ...check.command], Interval: check.intervalMs * 1e6, Timeout: check.timeoutMs * 1e6,
      StartPeriod: check.startMs * 1e6, Retries: check.retries
    }
  }
}

/** Turn the files of a container into what `docker save` writes. @returns its path */
export async function makeImage (config: object, directory: string, signal: AbortSignal): Promise<string> {
  const files = {
    'manifest.json': [{ Config: 'config.json', Layers: [ARCHIVE_FILES.root] }],
    'config.json': { config }
  }
  for (const [name, json] of Object.entries(files)) writeFileSync(join(directory, name), JSON.stringify(json))
  const path = join(directory, 'image.tar')
  await copyToFile(packFiles(directory, [...Object.keys(files), ARCHIVE_FILES.root], signal), path)
  await rm(join(directory, ARCHIVE_FILES.root))
  return path
}
