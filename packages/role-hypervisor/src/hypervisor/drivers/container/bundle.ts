/**
 * Writes what runc starts a container from: its configuration, and its files.
 *
 * `/etc/hosts`, `/etc/hostname` and `/etc/resolv.conf` of a container are rewritten at each start, and are read-only
 * with `--disk`.
 */
import { createHash } from 'node:crypto'
import { chmodSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { sizeOf } from '../../../shared/volume.ts'
import { mountVolumes } from '../../volumes/container-mounts.ts'
import type { Guest, GuestPlace } from '../driver.ts'
import { mountFiles } from './files.ts'
import { ensureMountPoints } from './mount-points.ts'
import { hasSeccomp, openFilesMax } from './node-check.ts'
import { bundleOf, existsInside, readInside } from './paths.ts'
import { cloneRights } from './replicas/clone-rights.ts'
import { mountPrivate } from './replicas/private-files.ts'
import { mountProject } from './replicas/project-files.ts'
import { findRights } from './replicas/rights.ts'
import { type Supervision, supervision } from './run-record.ts'
import { checkOf } from './running/health-rules.ts'
import { commandOf, networkFiles, runtimeConfig } from './runtime-config.ts'
import { findSystemdGroup, isInit, SYSTEM_INIT, SYSTEMD_STOP_SIGNAL } from './systemd.ts'
import { findIds } from './users.ts'

const CONFIG = 'config.json'
const SUPERVISION = 'supervision.json'

export async function writeBundle (guest: Guest): Promise<void> {
  const { vm } = guest
  const bundle = bundleOf(guest)
  const mounted = await mountFiles(guest)
  const { path: files, config: image } = mounted
  ensureMountPoints(files)
  const secret = await mountPrivate(guest)
  const read = (name: string): string => readInside(files, name) ?? ''
  const init = existsInside(files, SYSTEM_INIT) ? SYSTEM_INIT : '/bin/sh'
  const [program] = commandOf({ vm, image, init })
  const systemdGroup = findSystemdGroup(files, program, cgroupOf(guest))
  const config = runtimeConfig({
    vm: { ...vm, environment: { ...vm.environment, ...secret?.environment } }, image, files, etc: writeEtc(guest),
    ids: findIds(vm.runAs ?? image.user, read('etc/passwd'), read('etc/group')),
    init, systemdGroup, cgroup: cgroupOf(guest), filesMax: openFilesMax(),
    rights: vm.replica?.isClone === true ? await cloneRights(guest, mounted) : findRights(vm.replica),
    binds: [...await mountVolumes(guest, files), ...await mountProject(guest, mounted), ...secret?.binds ?? []],
    hasDiskLimit: sizeOf(vm) > 0, seccomp: await hasSeccomp() ? process.arch : null
  })
  rmSync(join(bundle, CONFIG), { force: true })
  writeFileSync(join(secret?.directory ?? bundle, CONFIG), JSON.stringify(config))
  if (secret !== null) symlinkSync(join(secret.directory, CONFIG), join(bundle, CONFIG))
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

/** @returns the directory with its files for /etc */
function writeEtc (guest: Guest): string {
  const { vm, links } = guest
  const etc = join(bundleOf(guest), 'etc')
  mkdirSync(etc, { recursive: true })
  for (const [name, text] of Object.entries(networkFiles(vm.name, links, vm.replica))) {
    writeFileSync(join(etc, name), text)
    chmodSync(join(etc, name), 0o644) // Whatever the umask of the agent is: not only root reads them in the container.
  }
  return etc
}

/** Several nodes can run on one machine, and a guest that moves is on two of them. */
export const cgroupOf = ({ vm, directory }: Pick<GuestPlace, 'vm' | 'directory'>): string =>
  `/hivemind/${vm.id}-${createHash('sha256').update(directory).digest('hex').slice(0, 8)}`

export const readSupervision = (place: Pick<GuestPlace, 'directory'>): Supervision =>
  supervision.parse(JSON.parse(readFileSync(join(bundleOf(place), SUPERVISION), 'utf8')))

const written = z.object({ root: z.object({ path: z.string() }) })

/** Where the files of a container that runs are. */
export const filesOf = (place: Pick<GuestPlace, 'directory'>): string =>
  written.parse(JSON.parse(readFileSync(join(bundleOf(place), CONFIG), 'utf8'))).root.path
