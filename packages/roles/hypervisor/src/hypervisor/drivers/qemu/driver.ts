/** The driver `qemu`: virtual machines, each one a QEMU process without a daemon. */

import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram, replaceFile, run, usageOf } from '@hivemind/system'
import { DisksBusyError, type Process } from '../../driver.ts'
import { unlessFull } from '../../os/files.ts'
import type { Driver, Guest, GuestPlace } from '../../own-driver.ts'
import { architecture, features, startOptions } from './capabilities.ts'
import { seedFiles } from './cloud-init.ts'
import { commandLine, FILES } from './command-line.ts'
import { beginConsoleLog, consoleFiles, limitConsoleLog, openConsole } from './console.ts'
import { createDisks, ensureVariables, expectSelfContainedDisks, originOf, updateDisks, wipeDisks } from './disks.ts'
import { faultOfRunning, faultOfStopped } from './faults.ts'
import { memoryPaddingFor } from './migration/emulation.ts'
import { liveMigration, resume } from './migration/migration.ts'
import { endProcess, findProcess, processId, readRun, startProcess, writeRun } from './qemu-process.ts'
import { areDisksBusy, finishRestore, snapshots, useDisks } from './snapshots.ts'

/** The Debian packages of the programs that it uses. */
const PACKAGES = {
  'qemu-system-x86_64': 'qemu-system-x86',
  'qemu-system-aarch64': 'qemu-system-arm',
  'qemu-img': 'qemu-utils',
  genisoimage: 'genisoimage'
} as const

async function problem(): Promise<string | null> {
  const { program, firmware } = architecture()
  const needed = [program, 'qemu-img', 'genisoimage'] as ReadonlyArray<keyof typeof PACKAGES>
  const missing: string[] = needed
    .filter(program => findProgram(program) === undefined)
    .map(program => PACKAGES[program])
  if (firmware !== '' && !existsSync(firmware)) missing.push('qemu-efi-aarch64')
  return missing.length === 0 ? null : `install QEMU: apt-get install --no-install-recommends ${missing.join(' ')}`
}

/** Write the disk for cloud-init. */
async function define(guest: Guest): Promise<void> {
  const source = join(guest.directory, 'seed')
  rmSync(source, { recursive: true, force: true })
  mkdirSync(source, { mode: 0o700 })
  for (const [name, content] of Object.entries(seedFiles(guest))) writeFileSync(join(source, name), content)
  const { stdout } = await run('genisoimage', ['-quiet', '-volid', 'cidata', '-joliet', '-rock', source], {
    encoding: 'latin1'
  })
  await replaceFile(join(guest.directory, FILES.seed), Buffer.from(stdout, 'latin1'))
  rmSync(source, { recursive: true })
}

async function start(guest: Guest): Promise<void> {
  if ((await status(guest)).process !== 'none') return
  const started = await useDisks(guest, async () => {
    // A crafted disk could make QEMU open other files of this node. This is checked at each start, because the disks
    // may be on a shared storage, or have arrived under an earlier release.
    expectSelfContainedDisks(guest)
    finishRestore(guest)
    await updateDisks(guest)
    await ensureVariables(guest)
    const node = await startOptions()
    // Without a little extra memory, QEMU before 9.0 corrupts an emulated guest in a live migration.
    const paddingKiB = memoryPaddingFor(guest, node.accelerator)
    const options = commandLine(guest, { ...node, paddingKiB })
    writeRun(guest, { run: guest.vm.run, ended: 0, move: 0, paddingKiB })
    beginConsoleLog(guest)
    return await startProcess(guest, architecture().program, options, guest.signal)
  })
  await started.qmp.execute('cont')
}

/** Run states of QEMU in which a guest is stopped for a move. */
const MOVE_STATES: Readonly<Record<string, Process['process']>> = {
  inmigrate: 'incoming',
  'finish-migrate': 'sending',
  postmigrate: 'held',
  paused: 'held'
}

async function status(place: GuestPlace): Promise<Process> {
  if (areDisksBusy(place)) throw new DisksBusyError('waiting for a snapshot to be copied')
  const found = await findProcess(place)
  const { run, ended, move } = readRun(place)
  const state = await found?.state().catch((error: Error) => {
    if (processId(place) !== null) throw error
  })
  if (found === null || state === undefined) return { process: 'none', run: 0, ended, move, ...faultOfStopped(place) }
  if (state === 'shutdown') unlessFull(() => writeRun(place, { ended: run }))
  // The start was interrupted, the guest shut itself down, or the node's processor could not continue it.
  if (state === 'prelaunch' || state === 'shutdown' || state === 'internal-error') {
    await endProcess(place)
    return { process: 'none', run: 0, ended: state === 'shutdown' ? run : ended, move }
  }
  unlessFull(() => limitConsoleLog(place))
  const running = { process: MOVE_STATES[state] ?? 'running', run, ended: 0, move }
  if (state !== 'io-error') return { ...running, ...faultOfRunning(place, found, run) }
  // The guest retries its write, and pauses again if that fails.
  await found.qmp.execute('cont')
  return { ...running, problem: 'it is paused, because its disks cannot be written: is the storage full?' }
}

async function execute(place: GuestPlace, command: string): Promise<void> {
  const found = await findProcess(place)
  await found?.qmp.execute(command)
}

export const driver: Driver = {
  device: 'tap',
  problem,
  features,
  provision: createDisks,
  async deprovision(place) {
    await endProcess(place)
    wipeDisks(place)
  },
  imageOf: place => originOf(place)?.sha256 ?? null,
  checkDisks: expectSelfContainedDisks,
  define,
  undefine: endProcess,
  start,
  stop: endProcess,
  shutdown: async place => await execute(place, 'system_powerdown'),
  resume,
  status,
  usage: place => usageOf(processId(place) ?? 0),
  console: openConsole,
  output: consoleFiles,
  migration: liveMigration,
  snapshots
}
