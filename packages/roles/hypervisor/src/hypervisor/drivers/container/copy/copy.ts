/** Copies files into or out of a running container: starts `copier.ts`, watches it, and cleans up after it. */

import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, constants, openSync, realpathSync } from 'node:fs'
import { unlink } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { createInterface } from 'node:readline'
import type { Duplex, Readable, Writable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { COPY_EXIT, type CopyRequest } from '@hivemind/contracts'
import { notFound } from '@hivemind/role'
import { run as runProgram } from '@hivemind/system'
import type { Copied } from '@hivemind/system/copy'
import { memberFileOf } from '../../../os/cgroups.ts'
import type { GuestPlace } from '../../../own-driver.ts'
import { mounts } from '../../../volumes/mounts.ts'
import { takeContainer } from '../exec/attach.ts'
import { readMainProgram } from '../exec/exec.ts'
import { volumePointOf } from '../mounts/volumes.ts'
import { isAlive, readRun } from '../run-record.ts'
import { containerTree } from './container-tree.ts'
import type { CopierOrder, CopierReport } from './copier.ts'
import type { WritableVolume } from './deletion-bounds.ts'

const IS_SOURCE = import.meta.url.endsWith('.ts')
const COPIER = [
  process.execPath,
  '--max-semi-space-size=1',
  '--max-old-space-size=256',
  // An account of the node with the copier's uid may signal it, and would get its groups through the debugger.
  '--disable-sigusr1',
  ...(IS_SOURCE ? ['--conditions=hivemind-src'] : []),
  fileURLToPath(new URL(IS_SOURCE ? './copier.ts' : './copier.js', import.meta.url))
]
/** The capabilities that let root pass the permissions of files. */
const FILE_CAPABILITIES = ['dac_override', 'dac_read_search', 'fowner']
/** Those that let it give files away, and keep the setgid bit of their folders. */
const OWNER_CAPABILITIES = ['chown', 'fsetid']
const WATCH_MS = 200

type Copier = ChildProcessByStdio<Writable, Readable, null>
interface Job {
  readonly request: CopyRequest
  readonly volumes?: readonly WritableVolume[]
}
interface Client {
  readonly data: Duplex
  readonly signal: AbortSignal
}

/** @returns what the container has received; null for a copy out of it */
export async function copyFiles(place: GuestPlace, request: CopyRequest, client: Client): Promise<Copied | null> {
  if (request.key === undefined) return await runCopier(place, { request }, client, {})
  // The container was made for this copy. Its exit code tells the deployer whether a service may start on the result.
  const end = takeContainer(place)
  const reports: CopierReport = {}
  try {
    const volumes = (place.vm.volumes ?? [])
      .filter(({ readOnly }) => !readOnly)
      .map(({ name, path }) => ({ name, path, point: realpathSync(volumePointOf(place, name)) }))
    const copied = await runCopier(place, { request, volumes }, client, reports)
    for (const { point } of volumes) await runProgram('sync', ['--file-system', point])
    end(COPY_EXIT.complete)
    return copied
  } catch (error) {
    end(reports.partial === undefined ? COPY_EXIT.untouched : COPY_EXIT.broken)
    throw error
  }
}

/** @param reports - gets the last reports of the copier, also if it fails */
async function runCopier(
  place: GuestPlace,
  { request, volumes }: Job,
  client: Client,
  reports: CopierReport
): Promise<Copied | null> {
  const run = readRun(place)
  const stopped = new Error(`${place.vm.name} has stopped`)
  if (run === null || !isAlive(run)) throw stopped
  const group = memberFileOf(run.pid)
  const root = openSync(`/proc/${run.pid}/root`, constants.O_DIRECTORY)
  try {
    const bounds = volumes && {
      volumes,
      mounted: mounts(run.pid)
        .map(({ point }) => point)
        .filter(Boolean)
    }
    if (!isAlive(run)) throw stopped // Another process may have got the pid since the first check.
    const copier = startCopier(place, { request, group, ...(bounds && { bounds }) }, root)
    const code = await supervise(copier, client.data, reports, () => isAlive(run) && !client.signal.aborted)
    const { partial, copied = null, error, isMissing } = reports
    // If the container has moved the file, it is the container's to remove.
    if (code === null && partial !== undefined) await removeFile(root, partial).catch(() => {})
    // The mounts of a container end with it, so the copier may have seen empty folders instead of volumes.
    if (!isAlive(run)) throw stopped
    if (code === 0) return copied
    if (error !== undefined && isMissing === true && request.direction === 'out') throw notFound(error)
    throw new Error(
      error ??
        (code === null
          ? 'the copy was killed, probably for lack of memory; files in a tmpfs count as memory of the container'
          : `the copy exited with code ${code}; see the node's log for the cause`)
    )
  } finally {
    closeSync(root)
  }
}

function startCopier(place: GuestPlace, order: Omit<CopierOrder, 'ids'>, root: number): Copier {
  const {
    user,
    capabilities: { bounding }
  } = readMainProgram(place)
  const { archive = false, key } = order.request
  const ids = { additionalGids: [], ...(archive ? { uid: 0, gid: 0 } : (order.request.user ?? user)) }
  // No program of the service runs in a container that was made for the copy, so its `cap_drop` protects nothing.
  const isAllowed = (name: string): boolean =>
    (archive && key !== undefined) || bounding.includes(`CAP_${name.toUpperCase()}`)
  // Any other user than root loses all capabilities when the copier changes to it.
  const kept = [...FILE_CAPABILITIES, ...(archive ? OWNER_CAPABILITIES : [])].filter(
    one => ids.uid !== 0 || isAllowed(one)
  )
  const limits = ['--inh-caps=-all', `--bounding-set=${['-all', 'setuid', 'setgid', ...kept].join(',+')}`]
  return spawn('setpriv', [...limits, ...COPIER, JSON.stringify({ ...order, ids })], {
    env: { PATH: process.env['PATH'] },
    stdio: ['pipe', 'pipe', 'inherit', root, 'pipe']
  }) as Copier
}

/** @returns its exit code, which is null after a signal */
async function supervise(copier: Copier, archive: Duplex, reports: CopierReport, isWanted: () => boolean) {
  createInterface(copier.stdio[4] as Readable).on('line', line => {
    try {
      Object.assign(reports, JSON.parse(line))
    } catch {
      /* It was killed in the middle of a line. */
    }
  })
  archive.pipe(copier.stdin).on('error', () => {}) // It has ended early, and reports why.
  copier.stdout.pipe(archive, { end: false })
  const watch = setInterval(() => {
    if (isWanted()) return
    copier.kill('SIGKILL')
    copier.stdout.destroy()
  }, WATCH_MS)
  const [code] = (await once(copier, 'close').finally(() => clearInterval(watch))) as [number | null]
  return code
}

/** Deleting a large file takes long, so its folder stays open while the role does other work. */
async function removeFile(root: number, path: string): Promise<void> {
  const folder = containerTree(root).pin(dirname(path), pinned => openSync(pinned, constants.O_DIRECTORY))
  await unlink(`/proc/self/fd/${folder}/${basename(path)}`).finally(() => closeSync(folder))
}
