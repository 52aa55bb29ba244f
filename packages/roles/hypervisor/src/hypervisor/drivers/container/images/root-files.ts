/** Reads and adds files in the root of a container that does not run. Its links never lead to files of the node. */
import { chmodSync, lstatSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { unlessFull } from '../../../full-disk.ts'
import { directoryInside, LINKS_MAX, readInside } from '../paths.ts'

/** Follows links as the container would, for which `root` is `/`. @returns an empty text if there is no such file */
export function readInRoot (root: string, path: string, links = 0): string {
  const directory = directoryInside(root, dirname(path))
  if (directory === null || links > LINKS_MAX) return ''
  const file = join(directory, basename(path))
  if (lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink() !== true)
    return readInside(directory, basename(path)) ?? ''
  const target = readlinkSync(file)
  return readInRoot(root, isAbsolute(target) ? target : `${dirname(path)}/${target}`, links + 1)
}

const isFree = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) === undefined

/** Programs look for `/.dockerenv` to learn that they are in a container, and older ones read `/etc/mtab`. */
export function addDockerFiles (root: string): void {
  const [marker, etc] = [join(root, '.dockerenv'), directoryInside(root, '/etc')]
  unlessFull(() => {
    if (etc !== null && isFree(join(etc, 'mtab'))) symlinkSync('/proc/mounts', join(etc, 'mtab'))
    if (!isFree(marker)) return
    writeFileSync(marker, '')
    chmodSync(marker, 0o755)
  })
}
