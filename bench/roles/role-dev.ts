/**
 * Time from a save under `hivemind role dev` until the new code has reconciled, compared with the start of the same
 * role under an ordinary agent. Limit: twice the start, which lasts from the creation of its process until it has
 * reconciled.
 *
 * Starts two agents on loopback, and measures them in turn. `--runs` is the number of rounds after one that warms up.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Desk } from '../../test/rig/clients/role-dev.ts'
import { Site, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'

const RATIO_MAX = 2
/** An author needs longer for an edit. The machine is idle again by then. */
const EDIT_MS = 1_500

/** What `reconcile` notes: the round of its code, its process, the time, and the age of its process. */
interface Mark {
  readonly round: number
  readonly pid: number
  readonly atMs: number
  readonly ageMs: number
}

const code = (round: number): string => `
import { writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import * as z from 'zod'
export const role = defineRole({
  name: 'ledger', version: '1.0.0', holders: 'one', config: z.object({ file: z.string() }),
  watches: { resources: ['account'] },
  kinds: { account: { type: 'object', properties: { cents: { type: 'integer' } } } },
  select: ({ resources }) => resources.map(({ name }) => name),
  reconcile (_names: string[], { config }) {
    const mark = { round: ${round}, pid: process.pid, atMs: Date.now(), ageMs: performance.now() }
    writeFileSync(config.file, JSON.stringify(mark))
  }
})`

const markIn = async (file: string, isNew: (mark: Mark) => boolean): Promise<Mark> =>
  await until(file, () => {
    const mark = JSON.parse(readFileSync(file, 'utf8')) as Mark
    return isNew(mark) && mark
  })

interface Round {
  readonly startMs: number
  readonly restartMs: number
  readonly reloadMs: number
}

async function measure(runs: number): Promise<readonly Round[]> {
  const desk = new Desk()
  const site = new Site()
  const started = join(desk.home, 'started')
  const reloaded = join(desk.home, 'reloaded')
  try {
    for (const directory of ['ordinary', 'developed']) desk.save(`${directory}/index.ts`, code(0))
    const { client } = await site.init()
    await site.a.run('role enable', join(desk.home, 'ordinary'), '--in-place', '--set', `file=${started}`)
    await desk.develop('developed', ['--set', `file=${reloaded}`]).prints(/has reconciled/)
    const rounds: Round[] = []
    for (let round = 1; round <= runs + 1; round++) {
      await pause(EDIT_MS)
      const before = await markIn(started, () => true)
      const askedMs = Date.now()
      await client.call('role-restart', { params: { name: 'ledger' }, body: { on: 'a' } })
      const start = await markIn(started, ({ pid }) => pid !== before.pid)
      await pause(EDIT_MS)
      const savedMs = Date.now()
      desk.save('developed/index.ts', code(round))
      const reload = await markIn(reloaded, mark => mark.round === round)
      rounds.push({ startMs: start.ageMs, restartMs: start.atMs - askedMs, reloadMs: reload.atMs - savedMs })
    }
    return rounds.slice(1)
  } finally {
    await Promise.all([desk.clear(), site.stop()])
  }
}

const { values } = parseArgs({
  options: { runs: { type: 'string', default: '11' }, json: { type: 'boolean', default: false } }
})
const rounds = await measure(Number(values.runs))

function spreadOf(name: keyof Round): { readonly minMs: number; readonly medianMs: number; readonly maxMs: number } {
  const sorted = rounds.map(round => Math.round(round[name])).sort((one, other) => one - other)
  return { minMs: sorted[0] ?? 0, medianMs: sorted[sorted.length >> 1] ?? 0, maxMs: sorted.at(-1) ?? 0 }
}

const start = spreadOf('startMs')
const restart = spreadOf('restartMs')
const reload = spreadOf('reloadMs')
const ratio = reload.medianMs / start.medianMs
process.exitCode = ratio <= RATIO_MAX ? 0 : 1
if (values.json) {
  console.log(JSON.stringify({ start, restart, reload, ratio }))
} else {
  console.log('| until it has reconciled, ms | min | median | max |\n|---|---|---|---|')
  const rows = { 'start of the process': start, 'request to restart it': restart, 'save under role dev': reload }
  for (const [name, { minMs, medianMs, maxMs }] of Object.entries(rows))
    console.log(`| ${name} | ${minMs} | ${medianMs} | ${maxMs} |`)
  console.log(`save against start: ${ratio.toFixed(2)}; limit ${RATIO_MAX}; ${ratio <= RATIO_MAX ? 'met' : 'not met'}`)
  console.log(loadAverageText())
}
