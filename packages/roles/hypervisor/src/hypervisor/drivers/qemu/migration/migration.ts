/**
 * Live migration: moves a guest to another node while it runs. The target offers new disks by NBD. The source copies
 * the disks there, and then the memory. QEMU pauses the guest for the last part of both, the *switchover*.
 *
 * A migration may take any time while it makes progress. `MigrationProgress` decides when to give up.
 */
import { existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { moveLabelOf } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import * as z from 'zod'
import { type Machine, MoveRefusedError, type Peer } from '../../../driver.ts'
import { Waker } from '../../../os/waker.ts'
import type { Guest, GuestPlace, LiveMigration } from '../../../own-driver.ts'
import { architecture, startOptions } from '../capabilities.ts'
import { blockFiles, commandLine, diskPath } from '../command-line.ts'
import { createDisks, ensureVariables, expectSelfContainedDisks, originOf } from '../disks.ts'
import { findProcess, type QemuProcess, readRun, startProcess, writeRun } from '../qemu-process.ts'
import type { Qmp } from '../qmp.ts'
import { dropCopies } from '../snapshots.ts'
import { addCredentials, CREDENTIALS, listenAtFreePort, removeCredentials } from './connection.ts'
import { missesWrites } from './emulation.ts'
import { dropMirrors, type Export, exportName, Mirrors } from './mirrors.ts'

const POLL_MS = 500
const QUICK_MS = 5
/** QEMU sends 128 MiB/s by default. */
const BYTES_PER_SECOND = 100 * 1_024 ** 3
/** The time for the switchover, in which the guest is paused. If the target does not answer, the guest resumes here. */
const SWITCH_MS = 10_000
/** How long the last part of the memory may take. */
const PAUSE_MS = 50
/** The longest pause that QEMU accepts. With it, the whole memory is the last part. */
const WHOLE_PAUSE_MS = 2_000_000

const exportsOf = ({ vm, disks }: Pick<GuestPlace, 'vm' | 'disks'>): readonly Export[] =>
  blockFiles(vm, architecture()).map((file, index) => ({
    node: file.node,
    name: exportName(index, file, originOf({ disks })?.sha256 ?? '')
  }))

/** What the steps of one attempt to send a guest share. */
interface Sending {
  readonly mirrors: Mirrors
  /** Waits for the next event of QEMU, or a short time. */
  readonly wait: () => Promise<void>
  readonly say: (progress: string) => void
}

async function receive(
  guest: Guest,
  key: Buffer,
  { paddingKiB = 0 }: Machine = {}
): Promise<Readonly<Record<string, number>>> {
  const { vm, signal } = guest
  expectSelfContainedDisks(guest)
  // If the disks exist already, they are on a shared storage, and the running guest uses them.
  const isShared = vm.disks.some(({ name }) => existsSync(diskPath(guest.disks, name)))
  if (!isShared) await createDisks(guest)
  await ensureVariables(guest)
  writeRun(guest, { run: vm.run, ended: 0, move: moveLabelOf(vm), paddingKiB })
  const options = commandLine(guest, { ...(await startOptions()), paddingKiB, more: ['-incoming', 'defer'] })
  const { qmp } = await startProcess(guest, architecture().program, options, signal)
  await addCredentials(guest, qmp, key, 'server')
  const disks = isShared ? {} : { disks: await offerDisks(guest, qmp) }
  await setUp(qmp)
  const memory = await listenAtFreePort(async port => await qmp.execute('migrate-incoming', { uri: `tcp::${port}` }))
  return { ...disks, memory }
}

async function offerDisks(guest: Guest, qmp: Qmp): Promise<number> {
  const server = await listenAtFreePort(
    async port =>
      await qmp.execute('nbd-server-start', {
        addr: { type: 'inet', data: { host: '', port: String(port) } },
        'tls-creds': CREDENTIALS
      })
  )
  for (const { node, name } of exportsOf(guest))
    await qmp.execute('block-export-add', { type: 'nbd', id: node, 'node-name': node, name, writable: true })
  return server
}

const CAPABILITIES = ['pause-before-switchover', 'auto-converge', 'events', 'return-path'] as const

async function setUp(qmp: Qmp, pauseMs = PAUSE_MS): Promise<void> {
  await qmp.execute('migrate-set-capabilities', {
    capabilities: CAPABILITIES.map(capability => ({ capability, state: true }))
  })
  await qmp.execute('migrate-set-parameters', {
    'tls-creds': CREDENTIALS,
    'max-bandwidth': BYTES_PER_SECOND,
    'downtime-limit': pauseMs
  })
}

async function send(guest: Guest, to: Peer, say: Sending['say'] = () => {}): Promise<void> {
  const found = await findProcess(guest)
  if (found === null) throw new Error('the guest has ended')
  if ((await endOfSwitch(found)) === 'postmigrate') return
  await cancel(guest, found.qmp)
  await dropCopies(found.qmp)
  const waker = new Waker()
  const stop = found.qmp.listen(() => waker.wake())
  const mirrors = new Mirrors(found.qmp)
  const wait = async (): Promise<void> => {
    await waker.sleep(POLL_MS, guest.signal)
    guest.signal.throwIfAborted()
  }
  try {
    await addCredentials(guest, found.qmp, to.key, 'client')
    if (to.ports['disks'] !== undefined) await sendDisks(guest, to, { mirrors, wait, say })
    await sendMemory(guest, to, found.qmp, { mirrors, wait, say })
  } catch (error) {
    if ((await endOfSwitch(found)) === 'postmigrate') return
    await cancel(guest, found.qmp)
    throw error
  } finally {
    mirrors.stop()
    stop()
  }
}

/**
 * Wait a limited time for a switchover that is under way, because the target may have everything in a moment.
 *
 * @returns the run state after that
 */
async function endOfSwitch({ qmp }: QemuProcess): Promise<string> {
  const end = performance.now() + SWITCH_MS
  while (performance.now() < end && (await migrationState(qmp)).status === 'device') await delay(QUICK_MS)
  return await runState(qmp)
}

const runState = async (qmp: Qmp): Promise<string> =>
  ((await qmp.execute('query-status')) as { readonly status: string }).status

async function sendDisks(
  guest: Guest,
  { host, ports: { disks = 0 } }: Peer,
  { mirrors, wait, say }: Sending
): Promise<void> {
  const progress = new MigrationProgress()
  await mirrors.start(exportsOf(guest), host, disks)
  for (;;) {
    const { bytes, allBytes, isReady } = await mirrors.state()
    if (isReady) return
    say(`copying its disks: ${formatSize(bytes)} of ${formatSize(allBytes)}`)
    progress.noteSent(bytes, performance.now())
    await wait()
  }
}

const migration = z.object({
  status: z.string().default('none'),
  'error-desc': z.string().default('it broke off'),
  'cpu-throttle-percentage': z.int().default(0),
  ram: z.object({ transferred: z.int(), remaining: z.int(), 'dirty-sync-count': z.int() }).optional()
})

const migrationState = async (qmp: Qmp): Promise<z.output<typeof migration>> =>
  migration.parse(await qmp.execute('query-migrate'))

async function sendMemory(
  guest: Guest,
  { host, ports: { memory = 0 } }: Peer,
  qmp: Qmp,
  { mirrors, wait, say }: Sending
): Promise<void> {
  const progress = new MigrationProgress()
  let hasBegun = false
  let hasContinued = false
  await setUp(qmp, (await missesWrites(guest, qmp)) ? WHOLE_PAUSE_MS : PAUSE_MS)
  writeRun(guest, { move: moveLabelOf(guest.vm) })
  await qmp.execute('migrate', { uri: `tcp:${host.includes(':') ? `[${host}]` : host}:${memory}` })
  for (;;) {
    const { status, ram, ...state } = await migrationState(qmp)
    if (status === 'completed') {
      // Its run state follows a moment later.
      while ((await runState(qmp)) === 'finish-migrate') await delay(QUICK_MS)
      return
    }
    if (status === 'failed' || status === 'cancelled') {
      // If nothing was sent, the target may only be restarting, and another attempt can succeed.
      const Failure = hasBegun ? MoveRefusedError : Error
      throw new Failure(`the memory transfer failed: ${state['error-desc']}`)
    }
    hasBegun ||= (ram?.transferred ?? 0) > 0
    // QEMU keeps this status after `migrate-continue` until its migration thread runs again.
    if (status === 'pre-switchover' && !hasContinued) {
      await mirrors.finish(wait, performance.now() + SWITCH_MS)
      await qmp.execute('migrate-continue', { state: 'pre-switchover' })
      hasContinued = true
    } else {
      const rounds = ram?.['dirty-sync-count'] ?? 0
      const slowedPercent = state['cpu-throttle-percentage']
      if (progress.isHopeless({ rounds, slowedPercent }))
        throw new MoveRefusedError('its memory changes faster than the network can transfer it')
      if (ram !== undefined) say(`copying its memory: ${formatSize(ram.remaining)} left in round ${rounds}`)
      progress.noteSent(ram?.transferred ?? 0, performance.now())
    }
    await wait()
  }
}

/** Cancel the migration. The guest continues on this node, with its own disks. */
async function cancel(place: Pick<GuestPlace, 'directory'>, qmp: Qmp): Promise<void> {
  const pause = async (): Promise<void> => {
    await delay(QUICK_MS)
  }
  const isEnded = async (): Promise<boolean> =>
    ['none', 'completed', 'failed', 'cancelled'].includes((await migrationState(qmp)).status)
  if (!(await isEnded())) {
    await qmp.execute('migrate_cancel')
    // The migration may have ended just now.
    await qmp.execute('yank', { instances: [{ type: 'migration' }] }).catch(() => {})
    while (!(await isEnded())) {
      // Cancelled just as it enters `pre-switchover`, QEMU would wait for ever to be continued, with the guest paused.
      await qmp.execute('migrate-continue', { state: 'cancelling' }).catch(() => {})
      await pause()
    }
  }
  await dropMirrors(qmp, pause)
  await removeCredentials(place, qmp)
  writeRun(place, { move: 0 })
}

/** Resume a guest that was received or sent completely, or whose move was given up. */
export async function resume(place: GuestPlace): Promise<void> {
  const found = await findProcess(place)
  if (found === null) return
  const { qmp } = found
  // A guest that was not sent completely resumes when the migration is cancelled.
  if ((await endOfSwitch(found)) === 'finish-migrate') await cancel(place, qmp)
  await qmp.execute('nbd-server-stop').catch(() => {}) // Only the target has such a server.
  await qmp.execute('cont')
  await cancel(place, qmp)
  // Bridges send frames to where they saw the guest last.
  await qmp.execute('announce-self', { initial: 50, max: 550, rounds: 5, step: 100 })
}

export const liveMigration: LiveMigration = {
  receive,
  send,
  machineOf: place => ({ paddingKiB: readRun(place).paddingKiB })
}

/** After this long without progress, the target or the network has failed. The guest's writes may wait so long. */
const SILENT_MS = 15_000
/** How many rounds through the memory are tried once QEMU throttles the guest's processors as far as it can. */
const SLOWED_ROUNDS_MAX = 10
const SLOWEST_PERCENT = 99

/** What QEMU says while it copies memory. */
export interface MemoryState {
  /** Number of rounds through the memory. */
  readonly rounds: number
  /** How much of their time the processors of the guest do not get. */
  readonly slowedPercent: number
}

export class MigrationProgress {
  #sent = -1
  #sinceMs = 0
  #firstSlowRound: number | null = null

  /** @throws when nothing has moved for a while. @param sent - bytes that have left until now */
  noteSent(sent: number, nowMs: number): void {
    if (sent !== this.#sent) {
      this.#sent = sent
      this.#sinceMs = nowMs
    } else if (nowMs - this.#sinceMs > SILENT_MS)
      throw new Error(`the other node has accepted no data for ${SILENT_MS / 1_000} seconds`)
  }

  /** @returns whether the guest changes its memory faster than the network carries it */
  isHopeless({ rounds, slowedPercent }: MemoryState): boolean {
    if (slowedPercent < SLOWEST_PERCENT) return false
    this.#firstSlowRound ??= rounds
    return rounds - this.#firstSlowRound > SLOWED_ROUNDS_MAX
  }
}
