/** Writes what runc starts a container from: its configuration, and its files. */
import { createHash } from 'node:crypto'
import { chmodSync, lstatSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { mountVolumes } from '../../volumes/container-mounts.ts'
import type { Guest, GuestPlace } from '../driver.ts'
import { mountFiles } from './files.ts'
import { hasSeccomp, openFilesMax } from './node-check.ts'
import { bundleOf, readInside } from './paths.ts'
import { networkFiles, runtimeConfig, STOP_SIGNAL, SYSTEM_INIT } from './runtime-config.ts'
import { findIds } from './users.ts'

export async function writeBundle (guest: Guest): Promise<void> {
  const { vm, links } = guest
  const bundle = bundleOf(guest)
  const { path: files, config: image } = await mountFiles(guest)
  const etc = join(bundle, 'etc')
  mkdirSync(etc, { recursive: true })
  for (const [name, text] of Object.entries(networkFiles(vm.name, links))) {
    writeFileSync(join(etc, name), text)
    chmodSync(join(etc, name), 0o644) // Whatever the umask of the agent is: not only root reads them in the container.
  }
  const read = (name: string): string => readInside(files, name) ?? ''
  const hasInit = lstatSync(join(files, SYSTEM_INIT), { throwIfNoEntry: false }) !== undefined
  const config = runtimeConfig({
    vm, image, files, etc, ids: findIds(image.user, read('etc/passwd'), read('etc/group')),
    init: hasInit ? SYSTEM_INIT : '/bin/sh', cgroup: cgroupOf(guest), filesMax: openFilesMax(),
    binds: await mountVolumes(guest, files),
    seccomp: await hasSeccomp() ? process.arch : null
  })
  writeFileSync(join(bundle, 'config.json'), JSON.stringify(config))
}

/** Several nodes can run on one machine, and a guest that moves is on two of them. */
export const cgroupOf = ({ vm, directory }: Pick<GuestPlace, 'vm' | 'directory'>): string =>
  `/hivemind/${vm.id}-${createHash('sha256').update(directory).digest('hex').slice(0, 8)}`

const written = z.object({
  process: z.object({ args: z.array(z.string()) }), annotations: z.object({ [STOP_SIGNAL]: z.string() })
})

/** How its program is asked to end. */
export function readBundle (place: Pick<GuestPlace, 'directory'>): {
  /** Whether it is a whole system, which can shut itself down. */
  readonly isSystem: boolean
  readonly stopSignal: string
} {
  const { process: { args }, annotations } = written.parse(
    JSON.parse(readFileSync(join(bundleOf(place), 'config.json'), 'utf8'))
  )
  return { isSystem: args[0] === SYSTEM_INIT, stopSignal: annotations[STOP_SIGNAL] }
}

