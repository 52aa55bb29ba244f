/**
 * The first process of a container that waits for its client. An image need not have any program that waits, so the
 * container gets a copy of the node's `sleep`, with the loader and the libraries that ldd(1) names for it.
 */
import { chmod, copyFile, mkdir } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { findProgram, run } from '@hivemind/system'
import type { GuestPlace } from '../../../own-driver.ts'
import { bundleOf } from '../paths.ts'
import type { IdleProcess } from '../spec/runtime-config.ts'

/** `/dev` is a new tmpfs, so this hides nothing of the image, and leaves nothing on its disk. */
const INSIDE = '/dev/.hivemind'

export async function copyIdleProcess(place: GuestPlace): Promise<IdleProcess> {
  // Ubuntu's `sleep` is that of uutils, which refuses to start through the loader.
  const sleep = findProgram('gnusleep') ?? findProgram('sleep') ?? '/bin/sleep'
  const libraries = (await run('ldd', [sleep])).stdout.match(/\/\S+(?= \(0x)/g) ?? []
  const loader = libraries.map(path => basename(path)).find(name => /^ld(64)?[-.]/.test(name))
  if (loader === undefined) throw new Error(`ldd reports no loader for ${sleep}; use "app run --detach" on this node`)
  const source = join(bundleOf(place), 'idle')
  await mkdir(source, { recursive: true })
  await chmod(source, 0o755) // Every user must enter it, whatever the agent's umask is.
  for (const path of [sleep, ...libraries]) await copyFile(path, join(source, basename(path)))
  return {
    files: { source, path: INSIDE, readOnly: true },
    args: [join(INSIDE, loader), '--library-path', INSIDE, join(INSIDE, basename(sleep)), 'infinity']
  }
}
