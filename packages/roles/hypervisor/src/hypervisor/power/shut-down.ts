/**
 * Shuts down all guests of a node whose agent has stopped, or the replicas of a node that was removed. This needs
 * neither the log nor a quorum, and changes no order and no disk, so the next agent starts the guests again. No
 * agent can supply the role's settings then, so the role saves them in a file of its working directory.
 */
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { readIfAny, replaceFileSync } from '@hivemind/system'
import { restoreVm } from '../../shared/vm.ts'
import { type Config, config } from '../config.ts'
import { sharedCgroupOf } from '../drivers/container/cgroup-paths.ts'
import { preferChosenRunc } from '../drivers/container/runc.ts'
import { Drivers } from '../drivers/drivers.ts'
import { GuestFile, type GuestRecord } from '../guests/record.ts'
import { ShutdownRequests } from '../guests/shutdown.ts'
import { removeGroup } from '../os/cgroups.ts'
import { Directories } from '../os/directories.ts'
import { unlessFull } from '../os/files.ts'
import type { Driver, GuestPlace } from '../own-driver.ts'

const POLL_MS = 100
/**
 * This is added to the time that a guest has to shut down. A storage that hangs must not keep the node from rebooting.
 */
const STOP_MS = 120_000
/** On a removed node, the role has 20 seconds for its replicas and its networks together. */
const REMOVED_SECONDS_MAX = 10

/** `problem` is empty for a guest that has shut down. */
export interface Outcome {
  readonly name: string
  readonly problem: string
}

/** @returns the guests that were running */
export const shutDownGuests = async (): Promise<readonly Outcome[]> => [
  ...(await visitGuests(() => true, shutDown)).values()
]

/** @returns the replicas that were running */
export const shutDownReplicas = async (): Promise<readonly Outcome[]> => [
  ...(await visitGuests(({ isReplica }) => isReplica === true, shutDown, REMOVED_SECONDS_MAX)).values()
]

/** @returns the ids of the guests other than replicas that have a process, or whose state cannot be read */
export async function remainingGuests(): Promise<readonly string[]> {
  const look: Visit = async (place, driver) => ((await driver.status(place)).process === 'none' ? null : '')
  return [...(await visitGuests(({ isReplica }) => isReplica !== true, look)).keys()]
}

/** @returns the `problem` of an outcome, or null if the guest does not run */
type Visit = (place: GuestPlace, driver: Driver, file: GuestFile, seconds: number) => Promise<string | null>

/** The chosen guests are visited at once, so this takes as long as the slowest. */
async function visitGuests(
  isChosen: (record: GuestRecord) => boolean,
  visit: Visit,
  secondsMax = Infinity
): Promise<ReadonlyMap<string, Outcome>> {
  const { main } = new Directories()
  const guests = join(main, 'guests')
  const ids = existsSync(guests) ? readdirSync(guests) : []
  const settings = readSettings()
  preferChosenRunc()
  const drivers = new Drivers()
  await drivers.import(settings.drivers)
  const outcomes = await Promise.all(
    ids.map(async (id): Promise<Array<[string, Outcome]>> => {
      const file = new GuestFile(join(guests, id))
      let name = id
      try {
        // Skip guests that were never started on this node, such as volumes.
        if (file.present === null || Object.keys(file.present.definition).length === 0) return []
        if (!isChosen(file.present)) return []
        const { definition, driver, storage } = file.present
        name = file.present.name
        const vm = restoreVm(id, name, { ...definition, driver, storage })
        const disks = join(settings.storages[storage]?.path ?? join(main, 'disks'), id)
        const seconds = Math.min(vm.stopSeconds ?? settings.shutdownSeconds, secondsMax)
        const problem = await Promise.race([
          visit({ vm, disks, directory: join(guests, id) }, drivers.get(driver), file, seconds),
          delay(seconds * 1_000 + STOP_MS, 'it could not be stopped: is its storage hung?', { ref: false })
        ])
        return problem === null ? [] : [[id, { name, problem }]]
      } catch (error) {
        return [[id, { name, problem: (error as Error).message }]]
      }
    })
  )
  removeGroup(sharedCgroupOf(guests))
  return new Map(outcomes.flat())
}

/** @returns null if the guest did not run, or else why its end was not clean */
async function shutDown(place: GuestPlace, driver: Driver, file: GuestFile, seconds: number): Promise<string | null> {
  const { process, run } = await driver.status(place)
  if (process === 'none') return null
  // Without this record, the guest would seem to have shut itself down, and would stay off.
  unlessFull(() => file.write(place.vm, { asked: run }))
  const problem =
    process !== 'running'
      ? 'it was stopped in the middle of a move'
      : (await askUntilEnded(place, driver, seconds * 1_000))
        ? ''
        : `it did not shut down in ${seconds} s, and was stopped`
  await driver.stop(place)
  return problem
}

async function askUntilEnded(place: GuestPlace, driver: Driver, limitMs: number): Promise<boolean> {
  const requests = new ShutdownRequests()
  for (let next = requests.next(0, limitMs); next !== 'give-up'; next = requests.next(0, limitMs)) {
    try {
      if (next === 'ask') await driver.shutdown(place)
      if ((await driver.status(place)).process === 'none') return true
    } catch {} // The guest may be slow or just ending, which is no reason to shorten its time.
    await delay(POLL_MS)
  }
  return false
}

const FILE = 'settings.json'

export function saveSettings({ drivers, storages, shutdownSeconds }: Config): void {
  const text = JSON.stringify({ drivers, storages, shutdownSeconds })
  if (readIfAny(FILE) !== text) unlessFull(() => replaceFileSync(FILE, text))
}

export const readSettings = (): Config => config.parse(JSON.parse(readIfAny(FILE) ?? '{}'))
