/**
 * A voter on a small disk that fills up: writes are refused, none is torn, and the log continues when there is space.
 *
 * Uses a mount and agents, as root. Bug class D4.
 */
import { randomUUID } from 'node:crypto'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { HivemindError } from '@hivemind/base'
import { appendNumbers, type Ledger, newLedger } from '../../rig/clients/writers.ts'
import { Image } from '../../rig/hosts/disk-image.ts'
import { type Cleanup, type Node, Site, until } from '../../rig/index.ts'

const MEGABYTES = { ext4: 20, btrfs: 160 }
/** Another file takes all but this much, and can be deleted to free space. */
const ROOM_BYTES = 8 * 1024 * 1024
const PAD = 'x'.repeat(20_000)
const BURST = 16

/** The first voter is on the small disk. */
export interface SmallDiskCluster {
  readonly site: Site
  readonly agents: readonly Node[]
  readonly image: Image
  readonly ledger: Ledger
  /** Delete the other file. */
  readonly makeRoom: () => void
}

export async function smallDiskCluster(
  cleanup: Cleanup,
  voters: number,
  kind: keyof typeof MEGABYTES = 'ext4'
): Promise<SmallDiskCluster> {
  const image = new Image(cleanup, kind, MEGABYTES[kind])
  const makeRoom = image.fill(ROOM_BYTES)
  const dataDir = join(image.path, 'a')
  mkdirSync(dataDir, { mode: 0o700 })
  const site = new Site({ cleanup, each: name => (name === 'a' ? { dataDir } : {}) })
  return { site, agents: await site.voters(voters), image, ledger: newLedger(), makeRoom }
}

/** The last space is kept for admins, so a single voter needs their writes to become full. */
async function writeAsAdmin({ client }: Node): Promise<void> {
  const definition = { pad: PAD.slice(0, 16_000) }
  await Promise.allSettled(
    Array.from({ length: BURST }, () =>
      client.call('resource-create', { body: { kind: 'note', name: randomUUID(), definition } }, { deadlineMs: 1_000 })
    )
  )
}

/** Write until the disk is full. @returns the number of the next event */
export async function fillDisk({ ledger }: SmallDiskCluster, agent: Node, first: number): Promise<number> {
  let next = first
  await until('the disk to be full', async () => {
    await appendNumbers([agent.client], ledger, {
      first: next,
      count: BURST,
      inFlight: 8,
      deadlineMs: 1_000,
      pad: PAD,
      between: () => {}
    })
    next += BURST
    if (ledger.refused.has(next - 1)) await writeAsAdmin(agent)
    return await isFull(agent)
  })
  return next
}

/** Whether the agent reports a full disk. */
export async function isFull({ client }: Node): Promise<boolean> {
  return (await client.status()).agent.diskNotes.some(note => note.includes('has no room'))
}

/**
 * The error code of an append and whether anything changed; null if it succeeds. It makes one attempt: `log.append`
 * would retry until its deadline, and cannot know the outcome of an attempt that the deadline interrupts.
 */
export async function appendError({ client }: Node): Promise<readonly [code: string, changed: string] | null> {
  try {
    await client.call('log-append', { body: { events: [{ type: 'test.refused', payload: {} }] } })
    return null
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return [error.code, error.details.changed]
  }
}

export const agentLog = ({ dataDir }: Node): string => readFileSync(join(dataDir, 'agent.log'), 'utf8')
