/** Writes what runc starts a container from: its configuration, and its files. */
import { readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { sizeOf } from '../../../shared/volume.ts'
import { cgroupOf } from '../../memory/cgroup-paths.ts'
import { mountVolumes } from '../../volumes/container-mounts.ts'
import type { Guest, GuestPlace } from '../driver.ts'
import { type ContainerFiles, mountFiles } from './files.ts'
import { addDockerFiles, readInRoot } from './images/root-files.ts'
import { ensureMountPoints } from './mount-points.ts'
import { writeEtc } from './network/etc-files.ts'
import { findNamespace, ownedGroup } from './network/namespace.ts'
import { findTini, hasSeccomp, openFilesMax } from './node-check.ts'
import { bundleOf, existsInside } from './paths.ts'
import { cloneRights } from './replicas/clone-rights.ts'
import { mountPrivate } from './replicas/private-files.ts'
import { mountProject } from './replicas/project-files.ts'
import { findRights } from './replicas/rights.ts'
import { type Supervision, supervision } from './run-record.ts'
import { isForClient } from './running/attach.ts'
import { checkOf, servedPorts } from './running/health-rules.ts'
import { commandOf, configText, runtimeConfig } from './runtime-config.ts'
import { findSystemdGroup, isInit, SYSTEM_INIT, SYSTEMD_STOP_SIGNAL } from './systemd.ts'
import { findIds, type Ids, withGroups } from './users.ts'

const CONFIG = 'config.json'
const SUPERVISION = 'supervision.json'

export async function writeBundle (guest: Guest): Promise<void> {
  const { vm } = guest
  const bundle = bundleOf(guest)
  const runtime = vm.replica?.runtime
  const network = findNamespace(guest)
  const tini = runtime?.init && !isForClient(guest) ? findTini() : undefined
  const mounted = await mountFiles(guest)
  const { path: files, config: image } = mounted
  ensureMountPoints(files)
  if (runtime !== undefined) addDockerFiles(files)
  const secret = await mountPrivate(guest)
  const init = existsInside(files, SYSTEM_INIT) ? SYSTEM_INIT : '/bin/sh'
  const [program] = commandOf({ vm, image, init })
  const systemdGroup = findSystemdGroup(files, program, cgroupOf(guest))
  const isConfined = runtime?.unconfined !== true || vm.replica?.isClone === true
  const config = runtimeConfig({
    vm: { ...vm, environment: { ...vm.environment, ...secret?.environment } }, image, files,
    ...await writeEtc(guest, network), network, tini, ids: idsOf(guest, mounted),
    init, systemdGroup, cgroup: cgroupOf(guest), filesMax: openFilesMax(),
    rights: vm.replica?.isClone === true ? await cloneRights(guest, mounted) : findRights(vm.replica),
    binds: [...await mountVolumes(guest, files), ...await mountProject(guest, mounted), ...secret?.binds ?? []],
    hasDiskLimit: sizeOf(vm) > 0, seccomp: isConfined && await hasSeccomp() ? process.arch : null
  })
  rmSync(join(bundle, CONFIG), { force: true })
  writeFileSync(join(secret?.directory ?? bundle, CONFIG), configText(config))
  if (secret !== null) symlinkSync(join(secret.directory, CONFIG), join(bundle, CONFIG))
  writeFileSync(
    join(bundle, SUPERVISION),
    JSON.stringify({
      isSystem: isInit(program),
      systemdGroup,
      restart: vm.restartPolicy,
      check: checkOf(vm.healthCheck, image.healthCheck),
      ports: runtime && servedPorts(image.ports, vm),
      hasFullGrace: runtime !== undefined,
      networkGroup: ownedGroup(vm.replica),
      networkOwner: network.type === 'joined' ? network.owner : undefined,
      stopSignal: vm.stopSignal ?? (systemdGroup === undefined ? image.stopSignal : SYSTEMD_STOP_SIGNAL)
    } satisfies Supervision)
  )
}

function idsOf ({ vm: { runAs, replica } }: Guest, { path, config }: ContainerFiles): Ids {
  const group = readInRoot(path, '/etc/group')
  const ids = findIds(runAs ?? config.user, readInRoot(path, '/etc/passwd'), group)
  return replica?.runtime === undefined ? ids : withGroups(ids, replica.runtime.groupAdd ?? [], group)
}

export const readSupervision = (place: Pick<GuestPlace, 'directory'>): Supervision =>
  supervision.parse(JSON.parse(readFileSync(join(bundleOf(place), SUPERVISION), 'utf8')))

const written = z.object({ root: z.object({ path: z.string() }) })

/** Where the files of a container that runs are. */
export const filesOf = (place: Pick<GuestPlace, 'directory'>): string =>
  written.parse(JSON.parse(readFileSync(join(bundleOf(place), CONFIG), 'utf8'))).root.path
