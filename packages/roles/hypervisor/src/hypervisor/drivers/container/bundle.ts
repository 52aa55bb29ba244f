/**
 * Writes the OCI bundle that runc starts a container from: its configuration, and its root directory. The image is
 * untrusted, so no link in that directory is followed to a file of the node.
 *
 * runc 1.1 follows a link at `/dev` as root of the node, and replaces files at its target (CVE-2026-41579). So no mount
 * point for the kernel's file systems may be a link of the image, and every mount passes `resolveMounts`.
 */
import { chmodSync, lstatSync, mkdirSync, readFileSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { withEffectivePrograms } from '@hivemind/contracts'
import * as z from 'zod'
import { sizeOf } from '../../../shared/volume.ts'
import { unlessFull } from '../../os/files.ts'
import type { Guest, GuestPlace } from '../../own-driver.ts'
import { cgroupOf } from './cgroup-paths.ts'
import { isForClient } from './exec/attach.ts'
import { copyIdleProcess } from './exec/idle-process.ts'
import { effectiveCheck, servedPorts } from './health/rules.ts'
import { recordLower } from './images/integrity.ts'
import { KERNEL_DIRECTORIES, resolveMounts } from './mounts/destinations.ts'
import { cloneRights, mountPrivate, mountProject } from './mounts/replica.ts'
import { type ContainerFiles, lowerOf, mountFiles } from './mounts/root.ts'
import { mountVolumes } from './mounts/volumes.ts'
import { writeEtc } from './network/etc-files.ts'
import { findNamespace, ownedGroup } from './network/namespace.ts'
import { findTini, hasSeccomp, openFilesMax } from './node-check.ts'
import { bundleOf, directoryInside, existsInside, pathInside, readInside } from './paths.ts'
import { type Supervision, supervision } from './run-record.ts'
import { appArmor, profileOf } from './spec/apparmor.ts'
import { findRights } from './spec/rights.ts'
import { commandOf, configText, runtimeConfig } from './spec/runtime-config.ts'
import { findSystemdGroup, isInit, SYSTEM_INIT, SYSTEMD_STOP_SIGNAL } from './spec/systemd.ts'
import { findIds, type Ids, withGroups } from './spec/users.ts'

const CONFIG = 'config.json'
const SUPERVISION = 'supervision.json'

export async function writeBundle(guest: Guest): Promise<void> {
  const { vm } = guest
  const bundle = bundleOf(guest)
  const runtime = vm.replica?.runtime
  const network = findNamespace(guest)
  const idle = isForClient(guest) ? await copyIdleProcess(guest) : undefined
  const tini = runtime?.init && idle === undefined ? findTini() : undefined
  const mounted = await mountFiles(guest)
  const { path: files, config: image } = mounted
  ensureMountPoints(files)
  if (runtime !== undefined) addDockerFiles(files)
  const secret = await mountPrivate(guest)
  const init = existsInside(files, SYSTEM_INIT) ? SYSTEM_INIT : '/bin/sh'
  const effective = withEffectivePrograms(vm, secret?.programs)
  const [program] = commandOf({ vm: effective, image, init })
  const systemdGroup = findSystemdGroup(files, program, cgroupOf(guest))
  const isConfined = runtime?.unconfined !== true || vm.replica?.isClone === true
  const profile = appArmor.isEnabled ? profileOf(vm.replica) : undefined
  const profileFailure = profile !== undefined ? await appArmor.load() : undefined
  const config = runtimeConfig({
    vm: { ...effective, environment: { ...vm.environment, ...secret?.environment } },
    image,
    files,
    ...(await writeEtc(guest, network)),
    network,
    tini,
    idle,
    ids: idsOf(guest, mounted),
    init,
    systemdGroup,
    cgroup: cgroupOf(guest),
    filesMax: openFilesMax(),
    rights: vm.replica?.isClone === true ? await cloneRights(guest, mounted) : findRights(vm.replica),
    binds: [...(await mountVolumes(guest, files)), ...(await mountProject(guest, mounted)), ...(secret?.binds ?? [])],
    profile: profileFailure === '' ? profile : undefined,
    hasDiskLimit: sizeOf(vm) > 0,
    seccomp: isConfined && (await hasSeccomp()) ? process.arch : null
  })
  const project = mounted.isCopy || guest.filesImage === undefined ? [] : await lowerOf(guest, guest.filesImage)
  recordLower(guest, [...mounted.lower, ...project])
  const mounts = resolveMounts(files, config.mounts)
  rmSync(join(bundle, CONFIG), { force: true })
  writeFileSync(join(secret?.directory ?? bundle, CONFIG), configText({ ...config, mounts }))
  if (secret !== null) symlinkSync(join(secret.directory, CONFIG), join(bundle, CONFIG))
  writeFileSync(
    join(bundle, SUPERVISION),
    JSON.stringify({
      isSystem: isInit(program),
      systemdGroup,
      profileFailure,
      restart: vm.restartPolicy,
      restartsServer: runtime !== undefined && runtime.mayFinish !== true,
      check: effectiveCheck(vm.healthCheck, image.healthCheck),
      ports: runtime && servedPorts(image.ports, vm),
      hasFullGrace: runtime !== undefined,
      networkGroup: ownedGroup(vm.replica),
      networkOwner: network.type === 'joined' ? network.owner : undefined,
      stopSignal: vm.stopSignal ?? (systemdGroup === undefined ? image.stopSignal : SYSTEMD_STOP_SIGNAL)
    } satisfies Supervision)
  )
}

function idsOf({ vm: { runAs, replica } }: Guest, { path, config }: ContainerFiles): Ids {
  const group = readInRoot(path, '/etc/group')
  const ids = findIds(runAs ?? config.user, readInRoot(path, '/etc/passwd'), group)
  return replica?.runtime === undefined ? ids : withGroups(ids, replica.runtime.groupAdd ?? [], group)
}

export const readSupervision = (place: Pick<GuestPlace, 'directory'>): Supervision =>
  supervision.parse(JSON.parse(readFileSync(join(bundleOf(place), SUPERVISION), 'utf8')))

const written = z.object({ root: z.object({ path: z.string() }) })

/** The root directory of a running container. */
export const filesOf = (place: Pick<GuestPlace, 'directory'>): string =>
  written.parse(JSON.parse(readFileSync(join(bundleOf(place), CONFIG), 'utf8'))).root.path

/**
 * Replace links and files at the mount points.
 *
 * @param files - the root of a stopped container, which cannot undo that
 */
function ensureMountPoints(files: string): void {
  for (const path of KERNEL_DIRECTORIES.map(name => join(files, name))) {
    if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory() !== false) continue // runc makes a missing one.
    unlinkSync(path)
    mkdirSync(path)
    chmodSync(path, 0o755) // The mode must not depend on the agent's umask.
  }
}

/** Follows links as the container would, for which `root` is `/`. @returns an empty text if there is no such file */
function readInRoot(root: string, path: string): string {
  const file = pathInside(root, path)
  return file === null ? '' : (readInside(dirname(file), basename(file)) ?? '')
}

const isFree = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) === undefined

/** Programs look for `/.dockerenv` to learn that they are in a container, and older ones read `/etc/mtab`. */
function addDockerFiles(root: string): void {
  const marker = join(root, '.dockerenv')
  const etc = directoryInside(root, '/etc')
  unlessFull(() => {
    if (etc !== null && isFree(join(etc, 'mtab'))) symlinkSync('/proc/mounts', join(etc, 'mtab'))
    if (!isFree(marker)) return
    writeFileSync(marker, '')
    chmodSync(marker, 0o755)
  })
}
