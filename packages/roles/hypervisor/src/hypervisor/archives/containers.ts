/**
 * The files of containers in archives. Those of the image and the changes are one tar file, which becomes an image when
 * it is imported. Volumes are tar files too: the kernel must not mount a file system that a stranger has made.
 */

import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { run } from '@hivemind/system'
import { ARCHIVE_FILES, type ArchivedContent, volumeEntry } from '../../shared/archive.ts'
import { filesOf } from '../drivers/container/bundle.ts'
import { filterRunning } from '../drivers/container/driver.ts'
import { configOf, mountFiles, overlayOf, unmount } from '../drivers/container/mounts/root.ts'
import { findVolume, mountVolume } from '../drivers/container/mounts/volumes.ts'
import { whilePaused } from '../drivers/container/pause.ts'
import type { ImageConfig } from '../images/formats/image-config.ts'
import { checkSpace, copyToFile, removeTree, usedBytes } from '../os/files.ts'
import { packFiles, packTree, packTreeInto } from '../os/tar.ts'
import type { Guest, GuestPlace } from '../own-driver.ts'
import { contentOf } from '../volumes/driver.ts'
import { formatOf } from '../volumes/formats/recognize.ts'
import type { VolumeSnapshot } from '../volumes/protected/snapshots.ts'

/** How one tar file is made. */
interface Capture {
  /** Roughly how many bytes `during` writes to the disk. */
  readonly bytes: number
  /** Runs while the containers are paused, so it copies only the files that could change. */
  readonly during?: () => Promise<void>
  readonly after?: (signal: AbortSignal) => Promise<unknown>
}

/**
 * Copy a container's files and volumes as they are at one moment. The caller must ensure that no other task can start
 * or stop these containers meanwhile.
 *
 * @param others - containers that share a volume with it
 */
export async function copyContainer(
  guest: Guest,
  volumes: readonly string[],
  others: readonly GuestPlace[],
  directory: string
): Promise<ArchivedContent> {
  const running = await filterRunning([guest, ...others])
  const snapshots: VolumeSnapshot[] = []
  const captures: Capture[] = []
  try {
    const root = await captureRoot(guest, running.includes(guest), join(directory, ARCHIVE_FILES.root))
    for (const name of volumes) {
      const point = await mountVolume(guest, name)
      const path = join(directory, volumeEntry(name))
      const format = formatOf(findVolume(guest, name).file)
      if (format.snapshots !== null) {
        const snapshot = await format.snapshots.open(() => findVolume(guest, name), 'export')
        snapshots.push(snapshot)
        captures.push(captureSnapshot(snapshot, path))
      } else captures.push(await captureTree(contentOf(point), path, guest.signal))
    }
    captures.push(root) // The root comes last, so that the snapshots are released sooner.
    await checkSpace(
      join(directory, ARCHIVE_FILES.root),
      captures.reduce((sum, { bytes }) => sum + bytes, 0)
    )
    for (const snapshot of snapshots) await snapshot.flush()
    await whilePaused(running, async () => {
      for (const { during } of captures) await during?.()
    })
    const signal = AbortSignal.any([guest.signal, ...snapshots.map(one => one.signal)])
    for (const { after } of captures) await after?.(signal)
    return { disks: [], config: ociConfig(await configOf(guest)) }
  } finally {
    for (const snapshot of snapshots) await snapshot.release()
    if (!running.includes(guest)) await unmount(guest)
  }
}

const captureTree = async (tree: string, path: string, signal: AbortSignal): Promise<Capture> => ({
  bytes: await usedBytes(tree),
  during: async () => await packTreeInto(path, tree, signal)
})

const captureSnapshot = (snapshot: VolumeSnapshot, path: string): Capture => ({
  bytes: 0,
  during: async () => await snapshot.take(),
  async after(signal) {
    await copyToFile(packTree(contentOf(snapshot.path), signal), path)
    await snapshot.release()
  }
})

/** The image cannot change, so only the changes of a running container are copied, and laid over it later. */
async function captureRoot(guest: Guest, isRunning: boolean, path: string): Promise<Capture> {
  const root = isRunning ? filesOf(guest) : (await mountFiles(guest)).path
  if (!existsSync(root) || readdirSync(root).length === 0) throw new Error('its files are not mounted; reboot it')
  if (!isRunning) return { bytes: 0, after: async signal => await copyToFile(packTree(root, signal), path) }
  const overlay = await overlayOf(guest, root)
  if (overlay === null) return await captureTree(root, path, guest.signal)
  const work = `${path}.layers`
  mkdirSync(join(work, 'all'), { recursive: true })
  for (const [index, layer] of overlay.lower.entries()) symlinkSync(layer, join(work, String(index)))
  // The mount is in a private namespace, and ends with tar. `mountOverlay` explains the short names and the variable.
  const options = `ro,nodev,lowerdir=${['changes', ...overlay.lower.keys()].join(':')}`
  const mount = `LIBMOUNT_FORCE_MOUNT2=always mount -t overlay -o ${options} overlay all`
  const mounted = ['unshare', '--mount', 'sh', '-c', `cd "$0" && ${mount} && exec "$@"`, work]
  return {
    bytes: await usedBytes(overlay.upper),
    async during() {
      // Without --preserve, cp would not mind losing the attributes that hide directories of the image.
      const words = ['--archive', '--preserve=xattr', '--reflink=auto', '--', overlay.upper, join(work, 'changes')]
      await run('cp', words, { signal: guest.signal })
    },
    async after(signal) {
      await copyToFile(packTree(join(work, 'all'), signal, mounted), path)
      await removeTree(work)
    }
  }
}

function ociConfig(config: ImageConfig): Readonly<Record<string, unknown>> {
  const keys = (names: readonly string[] = []): object => Object.fromEntries(names.map(name => [name, {}]))
  const { entrypoint, command, environment, directory, user, stopSignal, volumes, ports, healthCheck: check } = config
  return {
    Entrypoint: entrypoint,
    Cmd: command,
    Env: environment,
    WorkingDir: directory,
    User: user,
    StopSignal: stopSignal,
    Volumes: keys(volumes),
    ExposedPorts: keys(ports),
    Healthcheck: check && {
      Test: ['CMD', ...check.command],
      Interval: check.intervalMs * 1e6,
      Timeout: check.timeoutMs * 1e6,
      StartPeriod: check.startMs * 1e6,
      Retries: check.retries
    }
  }
}

/** Turn the files of a container into what `docker save` writes. @returns its path */
export async function makeImage(config: object, directory: string, signal: AbortSignal): Promise<string> {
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
