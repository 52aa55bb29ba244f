/**
 * Faults at each step of a backup and during a restore, with PostgreSQL under pgbench. Thirty cycles try each fault at
 * each step once. The last good backup must stay whole, the service must go on, and the next backup must succeed.
 *
 * Uses what `Bank` and `Backups` use, and a file system of its own. Call `enterOwnNetwork` first.
 */
import { appendFileSync, mkdtempSync, rmSync, statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { BACKUP_ROLE, type BackupEntry } from '@hivemind/contracts'
import { commandLineOf, processIds, sendSignal } from '@hivemind/system'
import { Backups } from '../../rig/fixtures/database/backups.ts'
import { Bank, serviceText } from '../../rig/fixtures/database/bank.ts'
import { Cleanup, runSystem, until } from '../../rig/index.ts'
import type { Cycle } from '../fault.ts'

/** How long full disks and wrong keys last. */
const FAULT_MS = 4_000
const LOOK_MS = 150
const STEP_MS = 120_000

/** Each step is known by the run of restic that belongs to it. */
const STEPS = [
  { name: 'the upload', role: 'hypervisor', command: 'backup' },
  { name: 'the check by the node', role: 'hypervisor', command: 'snapshots' },
  { name: 'the check by the voter', role: BACKUP_ROLE, command: 'snapshots' },
  { name: 'the backup of the cluster', role: BACKUP_ROLE, command: 'backup' },
  { name: 'a restore', role: 'hypervisor', command: 'restore' }
] as const
type Step = (typeof STEPS)[number]

interface Target {
  readonly bank: Bank
  readonly backups: Backups
  readonly restic: number
}

async function restartAgent({ site }: Bank, host: string): Promise<void> {
  await site.node(host).kill()
  await site.node(host).start()
}

async function restartServer({ s3 }: Backups, secretKey?: string): Promise<void> {
  await s3.kill()
  await s3.start(secretKey)
}

/** Each ends when the fault is over. */
const FAULTS: Readonly<Record<string, (target: Target) => Promise<unknown>>> = {
  'restic is killed': async ({ restic }) => sendSignal(restic, 'SIGKILL'),
  'the agent of the database is killed': async ({ bank }) => await restartAgent(bank, bank.databaseNodes()[0] ?? ''),
  'the agent of the backup role is killed': async ({ bank }) =>
    await restartAgent(bank, (await bank.site.holder(BACKUP_ROLE)).name),
  'the S3 server is killed': async ({ backups }) => await restartServer(backups),
  async 'the keys are wrong'({ backups }) {
    await restartServer(backups, 'another key')
    await delay(FAULT_MS)
    await restartServer(backups)
  },
  async 'all disks are full'({ backups }) {
    const filler = join(tmpdir(), 'filler')
    const { bavail, bsize } = statfsSync(tmpdir())
    try {
      runSystem('fallocate', '--length', String(bavail * bsize), filler)
      for (;;) appendFileSync(filler, Buffer.alloc(bsize))
    } catch (error) {
      if (!/no space left/i.test(String(error))) throw error
    }
    await delay(FAULT_MS)
    rmSync(filler)
    await restartServer(backups) // SeaweedFS takes no writes after that until it is restarted.
  }
}

/** Put the nodes and the S3 server on a disk that can be filled. */
function useOwnDisk(cleanup: Cleanup): void {
  const point = mkdtempSync(join(tmpdir(), 'disk-'))
  cleanup.add(() => {
    for (const path of [point, `${point}.ext4`]) rmSync(path, { recursive: true, force: true })
  })
  runSystem('mkfs.ext4', '-q', '-m', '0', `${point}.ext4`, '64G')
  runSystem('mount', '-o', 'loop,noinit_itable', `${point}.ext4`, point)
  cleanup.add(() => runSystem('umount', '--lazy', point))
  process.env['TMPDIR'] = point
}

/** `until` looks too seldom for a program that runs for half a second. @returns its pid */
async function awaitRestic({ site }: Bank, { name, role, command }: Step): Promise<number> {
  for (const endMs = performance.now() + STEP_MS; performance.now() < endMs; await delay(LOOK_MS)) {
    const found = processIds().find(pid => {
      const [program, ...words] = commandLineOf(pid)
      const isOfRole = (cache: string): boolean => cache.startsWith(site.directory) && cache.includes(`/${role}/`)
      return program === 'restic' && words.includes(command) && words.some(isOfRole)
    })
    if (found !== undefined) return found
  }
  throw new Error(`${name} has not begun`)
}

class Cycles {
  readonly #bank: Bank
  readonly #backups: Backups
  #lastGood: BackupEntry

  constructor(bank: Bank, backups: Backups, first: BackupEntry) {
    this.#bank = bank
    this.#backups = backups
    this.#lastGood = first
  }

  async duringBackup(hurt: () => Promise<unknown>): Promise<Cycle> {
    const service = await this.#bank.underLoad(async () => {
      const [taken] = await Promise.all([this.#backups.take().catch(() => null), hurt()])
      await this.#backups.readBack(this.#lastGood)
      this.#lastGood = taken ?? (await until('the next backup', async () => await this.#backups.take()))
    })
    return { summary: serviceText(service), errors: service.failures }
  }

  /** The command may fail, but the cluster must finish the restore. The service stops for the switch. */
  async duringRestore(hurt: () => Promise<unknown>): Promise<Cycle> {
    const bank = this.#bank
    const volume = async (): Promise<string> => (await bank.site.json('volume show bank_data')).item.id
    const old = await volume()
    await Promise.all([bank.site.try('app restore bank --yes'), hurt()])
    await until('the restored volume', async () => (await volume()) !== old)
    await bank.served()
    const errors = await bank.audit(this.#lastGood.at)
    return { summary: 'the restore has ended', errors }
  }

  async lastingFailure(): Promise<Cycle> {
    const { site } = this.#bank
    await restartServer(this.#backups, 'another key')
    const service = await this.#bank.underLoad(async () => {
      await site.try('app backup bank')
      await until('the problem', async () =>
        (await site.living.client.call('problem-list')).items.some(({ type }) => type === 'backup-failed')
      )
    })
    return { summary: `it is a problem; ${serviceText(service)}`, errors: service.failures }
  }
}

/** @returns the number of violations */
export async function tortureBackups(say: (line: string) => void, count: number, seed: number): Promise<number> {
  const cleanup = new Cleanup()
  let violations = 0
  const report = (title: string, { summary, errors }: Cycle): void => {
    say([`${title}: ${summary}`, ...errors.slice(0, 5).map(error => `  VIOLATION: ${error}`)].join('\n'))
    violations += errors.length
  }
  try {
    useOwnDisk(cleanup)
    const bank = await Bank.start(cleanup, { backup: 'hourly' }, 1)
    const backups = await Backups.enable(cleanup, bank.site)
    const cycles = new Cycles(bank, backups, await backups.take())
    const faults = Object.entries(FAULTS)
    for (let nth = seed; nth < seed + count; nth++) {
      const [step = STEPS[0], [name, fault] = []] = [STEPS[nth % STEPS.length], faults[nth % faults.length]]
      const hurt = async (): Promise<unknown> => await fault?.({ bank, backups, restic: await awaitRestic(bank, step) })
      report(
        `${name} during ${step.name}`,
        await (step.command === 'restore' ? cycles.duringRestore(hurt) : cycles.duringBackup(hurt))
      )
    }
    report('the keys stay wrong', await cycles.lastingFailure())
    say(`backups, seed ${seed}: ${violations} violations`)
    return violations
  } finally {
    cleanup.run()
  }
}
