/**
 * Cuts the power of one voter, of a minority, or of all voters during appends.
 *
 * Uses mounts and agents, as root. Bug classes D1, D5, D6: acknowledged events are durable, and so are the names of
 * their files.
 */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { draw, type RandomSource } from '@hivemind/base'
import { convergedLogs, readLog } from '../../rig/clients/logs.ts'
import { appendNumbers, firstDifference, type Ledger, logErrors, newLedger } from '../../rig/clients/writers.ts'
import { type FileSystem, Image } from '../../rig/hosts/disk-image.ts'
import { type Cleanup, type Node, Site } from '../../rig/index.ts'

/**
 * Free space for a log. It is small, so that segments are small and power cuts also hit their rotation. Events are
 * refused on the last quarter of a disk, which is 64 MiB of the smallest XFS.
 */
const ROOM_MEGABYTES = { ext4: 48, xfs: 96 } as const
const MEGABYTES = { ext4: 64, xfs: 320 } as const
const PAD = 'x'.repeat(2_000)
const APPENDS = 240
const LAST_CHARACTERS = 2_000
const IN_FLIGHT = 16

/** Voters with separate file systems. */
export interface PowerCluster {
  readonly site: Site
  readonly agents: readonly Node[]
  readonly images: ReadonlyMap<string, Image>
  readonly ledger: Ledger
}

export async function powerCluster(cleanup: Cleanup, kind: FileSystem, voters: number): Promise<PowerCluster> {
  const images = new Map<string, Image>()
  const site: Site = new Site({
    cleanup,
    each: name => {
      const image = new Image(site.disks, kind, MEGABYTES[kind])
      image.fill(ROOM_MEGABYTES[kind] * 1024 * 1024)
      images.set(name, image)
      const dataDir = join(image.path, name)
      mkdirSync(dataDir, { mode: 0o700 })
      return { dataDir }
    }
  })
  return { site, agents: await site.voters(voters), images, ledger: newLedger() }
}

/**
 * Append events everywhere, and cut and restore the power of the victims meanwhile.
 *
 * @param first - number of the first event
 * @returns violations, one sentence each
 */
export async function cutPower(
  { site, agents, images, ledger }: PowerCluster,
  victims: readonly Node[],
  first: number,
  chance: RandomSource
): Promise<readonly string[]> {
  const end = ledger.acknowledged.size + draw(chance, APPENDS - IN_FLIGHT)
  let cutting: Promise<void> | null = null
  const cut = async (): Promise<void> => {
    for (const { name } of victims) images.get(name)?.cutPower()
    await Promise.all(victims.map(({ name }) => site.node(name).kill()))
    for (const { name } of victims) images.get(name)?.restore()
    await Promise.all(victims.map(({ name }) => site.node(name).start()))
  }
  await appendNumbers(
    agents.map(({ client }) => client),
    ledger,
    {
      first,
      count: APPENDS,
      inFlight: IN_FLIGHT,
      deadlineMs: 30_000,
      pad: PAD,
      between: acknowledged => {
        if (acknowledged >= end) cutting ??= cut()
      }
    }
  )
  await (cutting ?? cut())
  return await clusterErrors(agents, ledger)
}

/** The end of the agent's log file, for error messages. */
function logTail({ name, dataDir }: Node): string {
  return `${name}: ${readFileSync(join(dataDir, 'agent.log'), 'utf8').slice(-LAST_CHARACTERS)}`
}

/** Compare all logs with the ledger and with each other. */
export async function clusterErrors(agents: readonly Node[], ledger: Ledger): Promise<readonly string[]> {
  const exports = await convergedLogs(agents, readLog).catch((cause: unknown) => {
    throw new Error(`the logs cannot be compared\n${agents.map(logTail).join('\n')}`, { cause })
  })
  const wrong = exports.flatMap((rows, at) => {
    const difference = firstDifference(exports[0] ?? [], rows)
    return [...logErrors(ledger, rows), ...(difference === null ? [] : [`${agents[at]?.name}: ${difference}`])]
  })
  return [...new Set(wrong)]
}
