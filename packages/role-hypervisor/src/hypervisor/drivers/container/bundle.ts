/** Writes what runc starts a container from: its configuration, and its files. */
import { createHash } from 'node:crypto'
import { chmodSync, lstatSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { sizeOf } from '../../../shared/volume.ts'
import { mountVolumes } from '../../volumes/container-mounts.ts'
import type { Guest, GuestPlace } from '../driver.ts'
import { mountFiles } from './files.ts'
import { hasSeccomp, openFilesMax } from './node-check.ts'
import { bundleOf, readInside } from './paths.ts'
import { type Supervision, supervision } from './run-record.ts'
import { checkOf } from './running/health-rules.ts'
import { commandOf, networkFiles, runtimeConfig } from './runtime-config.ts'
import { findSystemdGroup, isInit, SYSTEM_INIT, SYSTEMD_STOP_SIGNAL } from './systemd.ts'
import { findIds } from './users.ts'

const SUPERVISION = 'supervision.json'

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
  const init = hasInit ? SYSTEM_INIT : '/bin/sh'
  const [program] = commandOf({ vm, image, init })
  const systemdGroup = findSystemdGroup(files, program, cgroupOf(guest))
  const config = runtimeConfig({
    vm, image, files, etc, ids: findIds(vm.runAs ?? image.user, read('etc/passwd'), read('etc/group')),
    init, systemdGroup, cgroup: cgroupOf(guest), filesMax: openFilesMax(), binds: await mountVolumes(guest, files),
    hasDiskLimit: sizeOf(vm) > 0, seccomp: await hasSeccomp() ? process.arch : null
  })
  writeFileSync(join(bundle, 'config.json'), JSON.stringify(config))
  writeFileSync(
    join(bundle, SUPERVISION),
    JSON.stringify({
      isSystem: isInit(program),
      systemdGroup,
      restart: vm.restartPolicy,
      check: checkOf(vm.healthCheck, image.healthCheck),
      stopSignal: vm.stopSignal ?? (systemdGroup === undefined ? image.stopSignal : SYSTEMD_STOP_SIGNAL)
    } satisfies Supervision)
  )
}

/** Several nodes can run on one machine, and a guest that moves is on two of them. */
export const cgroupOf = ({ vm, directory }: Pick<GuestPlace, 'vm' | 'directory'>): string =>
  `/hivemind/${vm.id}-${createHash('sha256').update(directory).digest('hex').slice(0, 8)}`

export const readSupervision = (place: Pick<GuestPlace, 'directory'>): Supervision =>
  supervision.parse(JSON.parse(readFileSync(join(bundleOf(place), SUPERVISION), 'utf8')))

const written = z.object({ root: z.object({ path: z.string() }) })

/** Where the files of a container that runs are. */
export const filesOf = (place: Pick<GuestPlace, 'directory'>): string =>
  written.parse(JSON.parse(readFileSync(join(bundleOf(place), 'config.json'), 'utf8'))).root.path
