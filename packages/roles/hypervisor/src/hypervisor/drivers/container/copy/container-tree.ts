/**
 * The files of a running container, with its own mounts, for a process of the node.
 *
 * The container can swap a folder for a link after any check (CVE-2018-15664). So the kernel never gets a path of the
 * container, but one name at a time, in a folder that is already open, and follows no link. `/proc/self/fd/N/name`
 * takes the place of openat(2), which Node lacks. Links are only read as text, so those in /proc are not magic here.
 */
import { closeSync, constants, fstatSync, openSync, statfsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { onDisk } from '@hivemind/system'
import type { FileTree } from '@hivemind/system/copy'
import { linkAt, resolveLinks } from '../paths.ts'

/** Refers to a file without opening it, so a fifo does not block, and no driver of a device runs. */
const O_PATH = 0o10_000_000
const PATH_LENGTH_MAX = 4_096

/** What these show and allow depends on the namespaces and the profile of the process. See statfs(2). */
const KERNEL_FILE_SYSTEMS: readonly number[] = Object.values({
  proc: 0x9fa0,
  sysfs: 0x6265_6572,
  cgroup: 0x27_e0eb,
  cgroup2: 0x6367_7270,
  devpts: 0x1cd1,
  mqueue: 0x1980_0202
})

const pathOf = (descriptor: number): string => `/proc/self/fd/${descriptor}`

function expectPlain(descriptor: number, path: string): void {
  const found = fstatSync(descriptor)
  if (found.isSymbolicLink()) throw new Error(`${path} is a link`)
  if ((found.isFile() || found.isDirectory()) && !KERNEL_FILE_SYSTEMS.includes(statfsSync(pathOf(descriptor)).type))
    return
  throw Object.assign(new Error(`${path} is not a regular file or folder`), { code: 'ENOTSUP' })
}

/** @param root - a descriptor of the container's root directory */
export function containerTree(root: number): FileTree {
  const pin: FileTree['pin'] = (path, use) => {
    if (path.length > PATH_LENGTH_MAX) throw new Error(`a path has more than ${PATH_LENGTH_MAX} characters`)
    let descriptor = openSync(pathOf(root), O_PATH)
    let passed = '/'
    try {
      // `join` removes every `..`, which would not stop at the root of another process.
      for (const name of join('/', path)
        .split('/')
        .filter(name => name !== '')) {
        const next = openSync(onDisk(`${pathOf(descriptor)}/${name}`), O_PATH | constants.O_NOFOLLOW)
        closeSync(descriptor)
        descriptor = next
        passed = join(passed, name)
        expectPlain(descriptor, passed)
      }
      return use(pathOf(descriptor))
    } finally {
      closeSync(descriptor)
    }
  }
  const resolve = (path: string): string => {
    const found = resolveLinks(path, part => pin(dirname(part), folder => linkAt(join(folder, basename(part)))))
    if (found === null) throw new Error(`${path} has too many links`)
    return found
  }
  return { pin, resolve, resistsSwaps: true }
}
