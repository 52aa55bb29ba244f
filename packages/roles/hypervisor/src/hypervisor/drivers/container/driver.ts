/** The driver `container`: runs containers with runc. See docs/how-to/containers.md. */

import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { constants } from 'node:os'
import { join } from 'node:path'
import { hasMemoryLimit, RETEST_TAG } from '@hivemind/contracts'
import { statOf } from '@hivemind/system'
import { signalNumber } from '../../../shared/run-options.ts'
import { isJob, isReplica } from '../../../shared/vm.ts'
import type { Process } from '../../driver.ts'
import { routesOf } from '../../networks/routes.ts'
import { cgroupUsage, FIRST_VICTIM, limitSwap, setKillScore } from '../../os/cgroups.ts'
import { MIB, unlessFull } from '../../os/files.ts'
import { watchPath } from '../../os/polled-files.ts'
import { exists, ownEntries } from '../../os/untrusted-paths.ts'
import type { Driver, Guest, GuestPlace } from '../../own-driver.ts'
import { fillAt } from '../../volumes/file-system.ts'
import { URGENT_PERCENT } from '../../volumes/growth.ts'
import { readSupervision, writeBundle } from './bundle.ts'
import { cgroupOf } from './cgroup-paths.ts'
import { attach, endIfAbandoned, expectProgram, isForClient } from './exec/attach.ts'
import { ContainerConsole } from './exec/console.ts'
import { execute } from './exec/exec.ts'
import { HealthChecks } from './health/checks.ts'
import { endpointsOf } from './health/stage.ts'
import { UnpackedImages } from './images/unpack.ts'
import { explainingFullDisk, fullDisk } from './mounts/full-disk.ts'
import { prepareReplica } from './mounts/replica.ts'
import { createDisk, imageHashOf, imagesOfContainers, lowerOf, mayBeMounted, unmount } from './mounts/root.ts'
import { leaveSharedDisk, sharedDiskStatus } from './mounts/shared-disks.ts'
import { ROOT_FILE } from './mounts/volumes.ts'
import { dial } from './network/dial.ts'
import { attachLinks, findNamespace, hasLostOwner, redirectResolver } from './network/namespace.ts'
import { findProblem } from './node-check.ts'
import { endLine, keepOutput, limitOutput, outputFiles, watchOutput } from './output.ts'
import { bundleOf, diskOf, rootOf, unpackedOf } from './paths.ts'
import { endPause } from './pause.ts'
import { exitFactOf, isFinished, mustWait, planRestart } from './restart.ts'
import {
  type Exit,
  forgetExit,
  forgetRun,
  isAlive,
  type RunRecord,
  readExit,
  readRun,
  THIS_BOOT,
  watchRun,
  writeRun
} from './run-record.ts'
import {
  createContainer,
  executeInside,
  findContainer,
  hasMonitor,
  removeContainer,
  signalContainer,
  startContainer
} from './runtime.ts'
import { mayChangeRoutes } from './spec/rights.ts'
import { limitGroups } from './spec/systemd.ts'

const NONE: Process = { process: 'none', run: 0, ended: 0, move: 0 }
/** A program that ends within this time counts as one that failed to start. */
const YOUNG_MS = 1_000

const healthChecks = new HealthChecks()

export const container: Driver = {
  device: 'veth',
  problem: findProblem,
  async provision(guest) {
    if (guest.vm.disks.length > 1) throw new Error(`a container has one disk; remove the others of ${guest.vm.name}`)
    mkdirSync(bundleOf(guest), { recursive: true, mode: 0o700 })
    await createDisk(guest)
    if (isReplica(guest.vm)) await prepareReplica(guest)
  },
  async deprovision(place) {
    await unmount(place)
    await leaveSharedDisk(place)
    for (const name of readdirSync(place.disks)) await rm(join(place.disks, name), { recursive: true })
  },
  imageOf: place => imageHashOf(diskOf(place)),
  fileSystem: { name: ROOT_FILE, pointOf: rootOf },
  checkDisks(place) {
    if (exists('directory', diskOf(place))) ownEntries(diskOf(place))
  },
  async prepare(guest) {
    if (guest.image !== null) await lowerOf(guest, guest.image)
  },
  async undefine(place) {
    await stop(place)
    await leaveSharedDisk(place) // A guest that has moved within a shared storage was not deprovisioned.
    await new UnpackedImages(unpackedOf(place)).keep(imagesOfContainers(place))
  },
  start: explainingFullDisk(start),
  define,
  stop,
  shutdown,
  status,
  watchStatus,
  execute,
  attach,
  dial,
  nextLookMs: place => healthChecks.nextLookMs(place),
  output: outputFiles,
  usage: place => cgroupUsage(cgroupOf(place)),
  listeners: place => endpointsOf(readRun(place)?.pid ?? 0),
  resume: async () => {
    throw new Error('a running container cannot be moved')
  },
  console: async place => new ContainerConsole(place, readRun(place)?.pid ?? 0)
}

async function define(guest: Guest): Promise<void> {
  await removeContainer(guest)
  try {
    await explainingFullDisk(writeBundle)(guest)
  } catch (error) {
    // Otherwise a program such as find could enter the mounts before the next attempt, whose unmount would then fail.
    await unmount(guest).catch(() => {}) // `status` tries again.
    throw error
  }
}

async function start(guest: Guest): Promise<void> {
  const { name, run } = guest.vm
  const last = readRun(guest)
  const exit = readExit(guest)
  const { failures, atMs, problem } = planRestart(run, last, exit)
  if (mustWait(atMs, Date.now())) throw new Error(problem)
  if (problem !== '') guest.log('warn', `${name}: ${problem}`)
  forgetExit(guest) // This comes first, so that the old exit code cannot count for the new start.
  const record = {
    run,
    failures,
    startedAt: Date.now(),
    pid: 0,
    ticks: '',
    boot: THIS_BOOT,
    isAsked: false,
    ...readSupervision(guest),
    exit: last === null || exit === null ? last?.exit : exitFactOf(last, exit)
  }
  writeRun(guest, record)
  endLine(guest)
  limitOutput(guest)
  const pid = await createContainer(guest)
  keepOutput(guest)
  // As under Docker, a container may swap as much as its limit.
  if (hasMemoryLimit(guest.vm.replica)) limitSwap(cgroupOf(guest), guest.vm.memoryMiB * MIB)
  // It could fill the shared memory before `memory/watch.ts` has seen it and decides about this score.
  if (guest.vm.replica?.sharesMemory === true) setKillScore(cgroupOf(guest), FIRST_VICTIM)
  if (record.systemdGroup !== undefined) limitGroups(record.systemdGroup)
  try {
    // runc has found the namespace by its owner's pid, which another process may have got meanwhile.
    if (hasLostOwner(record)) throw new Error('the service whose network it uses has just exited')
    if (isForClient(guest)) expectProgram(guest, pid)
  } catch (error) {
    await stop(guest)
    throw error
  }
  const routes = await connect(guest, pid, record)
  await startContainer(guest, pid)
  writeRun(guest, { ...record, routes, startedAt: Date.now(), pid, ticks: statOf(pid)?.start ?? '' })
}

/** @returns the routes that it must keep */
async function connect(guest: Guest, pid: number, record: RunRecord): Promise<RunRecord['routes']> {
  if (record.networkOwner !== undefined || findNamespace(guest).type !== 'own') return undefined
  await attachLinks(pid, guest.links)
  if (guest.vm.replica?.runtime !== undefined) await redirectResolver(pid, guest.links)
  // A VPN client changes routes on purpose, and may also be another service that joins this namespace.
  if (record.networkGroup !== undefined || mayChangeRoutes(guest.vm.replica)) return undefined
  return routesOf(pid)?.map(({ text }) => text)
}

async function stop(place: GuestPlace): Promise<void> {
  if (!existsSync(bundleOf(place))) return
  const last = readRun(place)
  if (last !== null) unlessFull(() => writeRun(place, { ...last, isAsked: true }))
  await removeContainer(place)
  keepOutput(place)
  await unmount(place)
  forgetRun(place)
  healthChecks.forget(place)
}

async function shutdown(place: GuestPlace): Promise<void> {
  const last = readRun(place)
  if (last === null || (await status(place)).process !== 'running') return
  unlessFull(() => writeRun(place, { ...last, isAsked: true }))
  // The idle process handles no signal, and passes none on.
  if (isForClient(place)) return void (await signalContainer(place, constants.signals.SIGKILL))
  if (last.isSystem && last.stopSignal === '') return await executeInside(place, 'poweroff')
  // Many programs take a second signal as the order to end at once, or no longer handle it.
  if (last.isSignalled === true) return
  const signal = signalNumber(last.stopSignal) ?? constants.signals.SIGTERM
  // The kernel drops signals that the first process of a container does not handle. The process may be about to install
  // a handler, so only a repeated request kills it.
  const isHandled = last.hasFullGrace === true || handlesSignal(last.pid, signal)
  await signalContainer(place, last.isAsked && !isHandled && !last.isSystem ? constants.signals.SIGKILL : signal)
  if (isHandled && !last.isSystem) unlessFull(() => writeRun(place, { ...last, isAsked: true, isSignalled: true }))
}

/** This also unmounts a container that has ended, so that its files and volumes can be copied. */
async function status(place: GuestPlace): Promise<Process> {
  endPause(place)
  const found = await findProcess(place)
  if (found.process === 'none' && mayBeMounted(place)) await unmount(place)
  const isRunning = found.process === 'running'
  return { ...found, ...(isRunning && fullDisk(place)), ...sharedDiskStatus(place, isRunning) }
}

/** Whatever `status` reads of a running container needs a test here. */
function watchStatus(place: GuestPlace, { process, program }: Process): (() => boolean) | null {
  const last = readRun(place)
  if (last === null || process !== 'running' || program?.young === true || isForClient(place)) return null
  const tests = [
    watchRun(place, last),
    () => hasLostOwner(last),
    watchPath(bundleOf(place)),
    watchOutput(place),
    watchFill(rootOf(place)),
    healthChecks.watchResult(place, program?.health)
  ]
  return () => tests.some(hasChanged => hasChanged())
}

/** Whether a nearly full disk is a problem also depends on the node's free space, so it always counts as changed. */
function watchFill(point: string): () => boolean {
  if (!existsSync(point)) return () => false
  const before = fillAt(point)
  return () => {
    const { sizeMiB, usedPercent } = fillAt(point)
    return usedPercent >= URGENT_PERCENT || usedPercent !== before.usedPercent || sizeMiB !== before.sizeMiB
  }
}

/** This may run every second for each guest, so it reads files and avoids starting runc. */
async function findProcess(place: GuestPlace): Promise<Process> {
  const last = readRun(place)
  if (last === null) return NONE
  keepOutput(place)
  if (isAlive(last)) return runningStatus(place, last)
  healthChecks.forget(place)
  // Without `health`, it would count as a container that needs no check.
  const program = { young: true, ...(last.check !== undefined && { health: 'starting' as const }) }
  const running: Process = { ...NONE, process: 'running', run: last.run, program }
  const isMonitored = hasMonitor(place) // Check this first, because conmon writes the exit code just before it ends.
  const exit = readExit(place)
  if (exit !== null) return endedStatus(place, last, { ...exit, code: last.programCode ?? exit.code })
  if (last.pid > 0) return isMonitored ? running : NONE // Its exit code is about to be written.
  // The role was interrupted while it started the container, so ask runc.
  const { status: found, pid = 0 } = (await findContainer(place)) ?? {}
  if (found === 'running') writeRun(place, { ...last, pid, ticks: statOf(pid)?.start ?? '' })
  if (found === 'running' || found === 'paused') return running
  return hasMonitor(place) ? { ...NONE, process: 'incoming' } : NONE
}

const restartsOf = ({ failures }: RunRecord) => (failures === 0 ? {} : { restarts: failures })

function endedStatus(place: GuestPlace, found: RunRecord, exit: Exit): Process {
  keepOutput(place) // conmon may have replaced its file in its last moment.
  const ended = isFinished(found, exit) ? found.run : 0
  // A program that fails when its network goes away has not crashed.
  const last = ended === 0 && !found.isAsked && hasLostOwner(found) ? { ...found, isAsked: true } : found
  if (last !== found) unlessFull(() => writeRun(place, last))
  return { ...NONE, ended, program: { exit: exitFactOf(last, exit), ...restartsOf(last) } }
}

function runningStatus(place: GuestPlace, last: RunRecord): Process {
  const { startedAt, exit } = last
  // Run 0 matches no order, so a container that has lost its network is restarted. A job is never restarted.
  const run = hasLostOwner(last) && !isJob(place.vm) ? 0 : last.run
  const { program: health, ...problem } = healthChecks.poll(place, last, place.vm.tags[RETEST_TAG])
  if (isForClient(place)) endIfAbandoned(last)
  const young = !isForClient(place) && Math.abs(Date.now() - startedAt) < YOUNG_MS
  const program = {
    ...health,
    ...(young && { young }),
    ...(exit && { exit }),
    ...restartsOf(last)
  }
  return { ...NONE, process: 'running', run, ...problem, program }
}

export async function filterRunning(places: readonly GuestPlace[]): Promise<readonly GuestPlace[]> {
  const running: GuestPlace[] = []
  for (const place of places) if ((await container.status(place)).process === 'running') running.push(place)
  return running
}

/** @returns an empty text if the process has ended */
function statusOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/status`, 'utf8')
  } catch {
    return ''
  }
}

function handlesSignal(pid: number, number: number): boolean {
  const status = statusOf(pid)
  // A blocked signal counts as handled, because the process reads it later, for example with signalfd(2).
  return ['SigCgt', 'SigBlk'].some(field => {
    const mask = new RegExp(`^${field}:\\s*([0-9a-f]+)$`, 'm').exec(status)?.[1] ?? '0'
    return ((BigInt(`0x${mask}`) >> BigInt(number - 1)) & 1n) === 1n
  })
}
