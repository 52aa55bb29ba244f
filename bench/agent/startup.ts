/**
 * Time of `hivemind-lite status` and `hivemind status`, compared with an empty Node program and, with `--peer serf`,
 * with `serf members`. Limit: `hivemind-lite status` takes 1.8 times as long as the empty program that ran just before
 * it, in the median of all pairs.
 *
 * Starts one agent on loopback, and one of serf (Debian package `serf`).
 */
import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { Site } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { hasPeer, medianOf, summarize, type TimedCommand, timeCommands } from '../measure/processes.ts'
import { startSerf } from '../membership/groups/serf.ts'

const RATIO_MAX = 1.8

/** The launchers that the Debian package and the tarball install. */
const binary = (name: string): string => fileURLToPath(new URL(`../../bin/${name}.cjs`, import.meta.url))

interface StartupRow {
  readonly name: string
  readonly minMs: number
  readonly medianMs: number
  readonly maxMs: number
  /** The median of its times, each divided by that of the empty program in the same round. */
  readonly ratio: number
}

/** @param runs - number of runs of each command */
async function measureStartup(runs: number, withSerf: boolean): Promise<readonly StartupRow[]> {
  const site = new Site()
  const serf = withSerf ? await startSerf() : null
  try {
    const { dataDir } = await site.init()
    const node = (name: string, args: readonly string[]): TimedCommand => ({ name, command: process.execPath, args })
    // `node -e 0` would load modules that a program in a file does not need.
    const empty = site.path('empty.cjs')
    writeFileSync(empty, '')
    const commands = [
      node('empty Node program', [empty]),
      node('hivemind-lite status', [binary('hivemind-lite'), 'status', '--data-dir', dataDir]),
      node('hivemind status', [binary('hivemind'), 'status', '--data-dir', dataDir]),
      ...(serf === null ? [] : [serf.members])
    ]
    const samples = timeCommands(commands, runs)
    const [emptyMs = []] = samples.values()
    return [...samples].map(([name, times]) => ({
      name,
      ...summarize(times),
      ratio: medianOf(times.map((ms, round) => ms / (emptyMs[round] as number)))
    }))
  } finally {
    serf?.child.kill('SIGTERM')
    await site.stop()
  }
}

const { values } = parseArgs({
  options: {
    peer: { type: 'string' },
    runs: { type: 'string', default: '20' },
    json: { type: 'boolean', default: false }
  }
})
const rows = await measureStartup(Number(values.runs), hasPeer(values.peer, 'serf'))
const isMet = rows.some(({ name, ratio }) => name === 'hivemind-lite status' && ratio <= RATIO_MAX)
process.exitCode = isMet ? 0 : 1
if (values.json) {
  console.log(JSON.stringify(rows))
} else {
  console.log('| whole process, ms | min | median | max | times the empty program |\n|---|---|---|---|---|')
  for (const { name, minMs, medianMs, maxMs, ratio } of rows) {
    console.log(
      `| ${name} | ${minMs.toFixed(0)} | ${medianMs.toFixed(0)} | ${maxMs.toFixed(0)} | ${ratio.toFixed(2)} |`
    )
  }
  console.log(`limit for hivemind-lite status: ${RATIO_MAX} times the empty program; ${isMet ? 'met' : 'not met'}`)
  console.log(loadAverageText())
}
