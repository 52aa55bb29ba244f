/**
 * Goal: acknowledged data survives a power cut at any operation, whichever unsynced writes survive. Method: run a
 * script that rotates, truncates, compacts and restarts the log, and cut the power at every operation. Open the disk
 * with none, all, or random sectors of the unsynced writes, and compare the log with what the script allows. A second
 * power cut during recovery must not change the result.
 */
import { index, prng } from '@hivemind/base'
import t from 'tap'
import { type Base, chainAfter, type LogEntry, NO_CHAIN, type Wal } from '../../src/index.ts'
import { batch, contents, entry, openSmall, texts } from '../fixtures/logs.ts'
import { MemoryDisk, PowerCut, type Survival } from '../fixtures/memory-disk.ts'

/** Expected log after a step: entries from the first stored one, term and vote. */
interface Model {
  first: number
  entries: LogEntry[]
  hard: string
}

interface Step {
  readonly perform: (wal: Wal) => Promise<unknown>
  readonly after: (model: Model) => Model
}

function append(
  from: number,
  to: number,
  term: number,
  more: { hard?: [number, string | null]; cut?: number } = {}
): Step {
  const entries = Array.from({ length: to - from + 1 }, (_, nth) => entry(from + nth, term))
  return {
    perform: wal =>
      wal.append(batch(entries, { ...(more.hard && { hard: more.hard }), ...(more.cut && { from: more.cut }) })),
    after: model => ({
      first: model.first,
      entries: [...model.entries.filter(one => more.cut === undefined || one.index < more.cut), ...entries],
      hard: more.hard === undefined ? model.hard : `${more.hard[0]} ${more.hard[1]}`
    })
  }
}

const vote = (term: number, candidate: string): Step => append(1, 0, 0, { hard: [term, candidate] })

/** Steps whose appends are submitted at the same time. */
const together = (steps: readonly Step[]): Step => ({
  perform: wal => Promise.all(steps.map(step => step.perform(wal))),
  after: model => steps.reduce((now, step) => step.after(now), model)
})

const snapshot: Base = { index: index(40), term: entry(40, 8).term, chain: chainAfter(NO_CHAIN, entry(1, 1)) }

const SCRIPT: readonly Step[] = [
  vote(1, 'a'),
  append(1, 3, 1),
  append(4, 9, 1),
  append(8, 10, 2, { hard: [2, 'b'], cut: 8 }),
  append(11, 16, 2),
  together([append(17, 17, 2), vote(3, 'a'), append(18, 19, 3, { hard: [3, 'b'] })]),
  append(17, 18, 4, { cut: 17 }),
  append(19, 20, 4),
  vote(5, 'c'),
  append(7, 8, 5, { cut: 7 }),
  append(9, 18, 6, { hard: [6, null] }),
  { perform: wal => wal.dropBefore(index(4)), after: model => model },
  append(19, 22, 6),
  append(5, 5, 7, { hard: [7, 'd'], cut: 5 }),
  { perform: wal => wal.startAt(snapshot), after: model => ({ ...model, first: 41, entries: [] }) },
  append(41, 43, 8, { hard: [8, 'a'] }),
  append(42, 42, 9, { cut: 42 })
]

const causedByPower = (error: unknown): boolean =>
  error instanceof PowerCut || (error instanceof Error && error.cause instanceof PowerCut)

/** Run the script until the power cut. @returns the number of acknowledged steps, -1 if the log did not open */
async function run(disk: MemoryDisk): Promise<number> {
  let done = -1
  try {
    const wal = await openSmall(disk)
    done = 0
    for (const step of SCRIPT) {
      await step.perform(wal)
      done++
    }
    await wal.close()
  } catch (error) {
    if (!causedByPower(error)) throw error
  }
  return done
}

const modelAfter = (steps: number): Model =>
  SCRIPT.slice(0, Math.max(0, steps)).reduce<Model>((model, step) => step.after(model), {
    first: 1,
    entries: [],
    hard: '0 null'
  })

async function readLog(wal: Wal): Promise<{ first: number; texts: string[]; hard: string }> {
  const { term, votedFor } = wal.restored.hard
  return { first: wal.first(), texts: await contents(wal), hard: `${term} ${votedFor}` }
}

/** @returns what is wrong with the reopened log, or null */
async function findError(wal: Wal, done: number): Promise<string | null> {
  const before = modelAfter(done)
  const after = modelAfter(done + 1)
  const now = await readLog(wal)
  const { repair, damage } = wal.restored
  if (damage.some(one => one.type === 'amnesia')) return `amnesia: ${JSON.stringify(damage)}`
  if (now.hard !== before.hard && now.hard !== after.hard && now.hard !== '3 a')
    return `hard state ${now.hard}, acknowledged ${before.hard}`
  const old = texts(before.entries)
  const updated = texts(after.entries)
  // Compaction deletes whole segments only, so the first index may be lower than requested.
  const isPrefixOf = (expected: string[]): boolean =>
    now.texts.every((text, nth) => text === expected[now.first - before.first + nth])
  const count = now.first - 1 + now.texts.length
  const difference = old.findIndex((text, nth) => text !== updated[nth])
  const least = Math.min(old.length, difference === -1 ? old.length : difference, updated.length) + before.first - 1
  const restarts = after.first !== before.first
  if (restarts && now.first === after.first) return now.texts.length === 0 ? null : 'the restarted log has entries'
  if (count < (restarts ? old.length + before.first - 1 : least))
    return `ends at ${count}, acknowledged ${least}, damage ${JSON.stringify(damage)}`
  if (!isPrefixOf(old) && !isPrefixOf(updated)) return `wrong content: ${now.texts.join()}, expected ${updated.join()}`
  if (repair !== null && repair.index <= count) return `repair mark ${repair.index} within the log`
  return null
}

/** Cut the power during recovery, then open the log again. */
async function reopen(disk: MemoryDisk, survival: Survival, cutAt: number): Promise<{ disk: MemoryDisk; wal: Wal }> {
  disk.cutAt = cutAt
  try {
    return { disk, wal: await openSmall(disk) }
  } catch {
    const again = disk.survivor(survival)
    return { disk: again, wal: await openSmall(again) }
  }
}

async function cutEverywhere(survivalOf: (cutAt: number) => Survival): Promise<{ cuts: number; wrong: string[] }> {
  const completed = new MemoryDisk()
  await run(completed)
  const wrong: string[] = []
  for (let cutAt = 1; cutAt <= completed.operations; cutAt++) {
    const disk = new MemoryDisk()
    disk.cutAt = cutAt
    const done = await run(disk)
    const survival = survivalOf(cutAt)
    const opened = await reopen(disk.survivor(survival), survival, 1 + (cutAt % 9))
    const error = await findError(opened.wal, done)
    if (error !== null) wrong.push(`cut at ${cutAt}, ${done} steps done: ${error}`)
    wrong.push(...(await continueLog(opened)).map(text => `cut at ${cutAt}, ${done} steps done: ${text}`))
  }
  return { cuts: completed.operations, wrong }
}

/** Append to a reopened log and open it again. @returns errors */
async function continueLog({ disk, wal }: { disk: MemoryDisk; wal: Wal }): Promise<string[]> {
  disk.cutAt = Number.POSITIVE_INFINITY
  const { index: at, term } = wal.last()
  await wal.append(batch([entry(at + 1, term + 1), entry(at + 2, term + 1)], { hard: [99, 'z'] }))
  const expected = await readLog(wal)
  const { repair } = wal.restored
  const copy = disk.survivor('none')
  const again = await openSmall(copy)
  const now = await readLog(again)
  const wrong: string[] = []
  if (now.texts.join() !== expected.texts.join())
    wrong.push(`after appends: ${now.texts.join()}, expected ${expected.texts.join()}`)
  if (now.hard !== '99 z') wrong.push(`after appends the hard state is ${now.hard}`)
  if (JSON.stringify(again.restored.repair) !== JSON.stringify(repair)) wrong.push('the repair mark is gone')
  if (again.restored.damage.length > 0) wrong.push(`damage is reported twice: ${JSON.stringify(again.restored.damage)}`)
  return wrong
}

t.test('acknowledged data survives when no unsynced write does', async t => {
  const { cuts, wrong } = await cutEverywhere(() => 'none')
  t.ok(cuts > 100, `${cuts} operations`)
  t.strictSame(wrong, [])
})

t.test('acknowledged data survives when all unsynced writes do', async t => {
  t.strictSame((await cutEverywhere(() => 'all')).wrong, [])
})

t.test('acknowledged data survives with random unsynced sectors and names', async t => {
  for (let seed = 1; seed <= 4; seed++) {
    const random = { prng: prng(seed) }
    const { wrong } = await cutEverywhere(() => random)
    t.strictSame(wrong, [], `seed ${seed}`)
  }
})
