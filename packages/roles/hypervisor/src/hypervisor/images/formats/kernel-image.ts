/** A kernel with its initrd as one file, a tar archive, so that nodes exchange it like any other image. */
import { existsSync } from 'node:fs'
import { mkdtemp, open, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runTool } from './tools.ts'

const FILES = ['kernel', 'initrd'] as const

/** An archive without files (Linux, Documentation/driver-api/early-userspace/buffer-format.rst). */
const EMPTY_INITRD = `070701${'0'.repeat(8 * 11)}0000000b${'0'.repeat(8)}TRAILER!!!\0`.padEnd(512, '\0')

/**
 * Owners and times are fixed, so that the same kernel always gets the same hash.
 *
 * @param directory - has `kernel`, and `initrd` if there is one
 */
export async function packKernel(directory: string, path: string, signal: AbortSignal): Promise<void> {
  const initrd = join(directory, 'initrd')
  if (!existsSync(initrd)) await writeFile(initrd, EMPTY_INITRD)
  const fixed = ['--format=ustar', '--owner=0', '--group=0', '--numeric-owner', '--mode=0400', '--mtime=@0']
  await runTool('tar', ['--create', '--file', path, ...fixed, '--directory', directory, ...FILES], { signal })
}

/**
 * The directory gets its name when it is complete. Only the content of the two files is extracted, so no link in the
 * archive can lead elsewhere.
 */
export async function unpackKernel(path: string, directory: string, signal: AbortSignal): Promise<void> {
  if (existsSync(directory)) return
  const work = await mkdtemp(`${directory}.new-`)
  try {
    for (const name of FILES) {
      const file = await open(join(work, name), 'w', 0o400)
      try {
        await runTool('tar', ['--extract', '--to-stdout', '--file', path, name], { signal, output: file.fd })
        await file.sync()
      } finally {
        await file.close()
      }
    }
    await rename(work, directory)
  } finally {
    await rm(work, { recursive: true, force: true })
  }
}
