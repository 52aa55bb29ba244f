/**
 * Time of `hivemind-lite status` and `hivemind status`, compared with an empty Node program and, with `--peer serf`,
 * with `serf members`. Limit: 100 ms for `hivemind-lite status`.
 *
 * Starts one agent on loopback, and one of serf (Debian package `serf`).
 */
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { Fleet } from '../test/support/fleet.ts'
import { loadAverageText } from './measure/comparison.ts'
import { startSerf } from './measure/membership/serf.ts'
import { hasPeer, type TimedCommand, timeCommands } from './measure/processes.ts'

/** On an otherwise idle host. */
const LIMIT_MS = 100

const binary = (name: string): string => fileURLToPath(new URL(`../packages/node/cli/bin/${name}.js`, import.meta.url))

interface StartupRow {
  readonly name: string
  readonly minMs: number
  readonly medianMs: number
  readonly maxMs: number
}

/** @param runs - number of runs of each command */
async function measureStartup (runs: number, withSerf: boolean): Promise<readonly StartupRow[]> {
  const fleet = new Fleet()
  const serf = withSerf ? await startSerf() : null
  try {
    const { dataDir } = await fleet.init()
    const node = (name: string, args: readonly string[]): TimedCommand => ({ name, command: process.execPath, args })
    const commands = [
      node('node -e 0', ['-e', '0']),
      node('hivemind-lite status', [binary('hivemind-lite'), 'status', '--data-dir', dataDir]),
      node('hivemind status', [binary('hivemind'), 'status', '--data-dir', dataDir]),
      ...(serf === null ? [] : [serf.members])
    ]
    return [...timeCommands(commands, runs)].map(([name, timed]) => ({ name, ...timed }))
  } finally {
    serf?.child.kill('SIGTERM')
    await fleet.stop()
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
const median = rows.find(({ name }) => name === 'hivemind-lite status')?.medianMs ?? Number.POSITIVE_INFINITY
process.exitCode = median <= LIMIT_MS ? 0 : 1
if (values.json) {
  console.log(JSON.stringify(rows))
} else {
  console.log('| whole process, ms | min | median | max |\n|---|---|---|---|')
  for (const { name, minMs, medianMs, maxMs } of rows) {
    console.log(`| ${name} | ${minMs.toFixed(0)} | ${medianMs.toFixed(0)} | ${maxMs.toFixed(0)} |`)
  }
  console.log(`limit for hivemind-lite status: ${LIMIT_MS} ms; ${median <= LIMIT_MS ? 'met' : 'not met'}`)
  console.log(loadAverageText())
}
