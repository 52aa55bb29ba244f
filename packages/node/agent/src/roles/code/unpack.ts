/**
 * Unpacks the code of a role. Every account may read it, and only the agent's own may change it.
 *
 * Loaded with the first archive, since it needs a library.
 */
import { hash } from 'node:crypto'
import type { Dirent } from 'node:fs'
import { chmod, lstat, mkdir, readdir, readFile, realpath } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { LIMITS } from '@hivemind/base'
import { extract } from 'tar'
import { stripTypes } from './strip-types.ts'

/**
 * Unpack an archive into a new directory.
 *
 * @throws when the archive is damaged or too large, or when an entry would be outside of the directory
 */
export async function unpack(file: string, directory: string): Promise<void> {
  let bytes = 0
  let files = 0
  const isWithinLimits = (size: number): boolean => {
    bytes += size
    return ++files <= LIMITS.codeFilesMax && bytes <= LIMITS.codeBytesMax
  }
  await mkdir(directory, { mode: 0o700 })
  await extract({
    file,
    cwd: directory,
    strict: true,
    preserveOwner: false,
    filter: (_path, entry) => isWithinLimits(entry.size ?? 0)
  })
  if (!isWithinLimits(0)) throw new Error(`it exceeds ${LIMITS.codeFilesMax} files or ${LIMITS.codeBytesMax} bytes`)
  await settleModes(await realpath(directory))
}

/** Copy the TypeScript files of unpacked code into a new folder, without their types. @returns whether it exists */
export async function writeStripped(directory: string, folder: string): Promise<boolean> {
  const hasCopies = await stripTypes(directory, await filesBelow(directory), folder)
  if (hasCopies) await settleModes(folder)
  return hasCopies
}

/** This avoids the option `recursive`, with which Node may follow links to directories. */
async function* entriesBelow(directory: string): AsyncGenerator<Dirent> {
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    yield entry
    if (entry.isDirectory()) yield* entriesBelow(join(directory, entry.name))
  }
}

async function filesBelow(directory: string): Promise<readonly string[]> {
  const files: string[] = []
  for await (const entry of entriesBelow(directory)) if (entry.isFile()) files.push(join(entry.parentPath, entry.name))
  return files
}

async function settleModes(directory: string): Promise<void> {
  for await (const entry of entriesBelow(directory)) {
    const path = join(entry.parentPath, entry.name)
    if (entry.isDirectory()) await chmod(path, 0o755)
    else if (entry.isFile()) await chmod(path, ((await lstat(path)).mode & 0o100) === 0 ? 0o644 : 0o755)
    else if (!entry.isSymbolicLink() || !`${await realpath(path)}${sep}`.startsWith(directory + sep))
      throw new Error(`${relative(directory, path)} points outside the archive`)
  }
  await chmod(directory, 0o755)
}

/**
 * A text that changes with every file below a directory, and when the system starts again: what was written right
 * before a power failure may be incomplete.
 */
export async function fingerprintOf(directory: string): Promise<string> {
  const rows = [await readFile('/proc/sys/kernel/random/boot_id', 'utf8')]
  for await (const { parentPath, name } of entriesBelow(directory)) {
    const path = join(parentPath, name)
    const { size, mode, mtimeMs } = await lstat(path)
    rows.push(`${relative(directory, path)} ${size} ${mode} ${mtimeMs}`)
  }
  return hash('sha256', rows.sort().join('\n'), 'hex')
}
