/**
 * What an application loses: the same Compose files under Docker Compose and under hivemind, in alternating rounds.
 * bench/README.md has the method.
 *
 * Limits, times Docker's: 0.9 for PostgreSQL's reads and writes and for Redis, 0.55 for writes on a protected volume,
 * and 1.1 for the page cache. 30 idle replicas may take 3 GiB of disk, and one of them must be able to write 900 MB.
 *
 * Needs root, micromamba, iptables, redis-tools, wrk, and what the long tests install. `--rounds 5`, `--seconds 2`,
 * `--only reads,writes,protected,redis,route,disk,link`, `--replicas 30`, `--json`. `--journal` puts both products
 * on an ext4 with a journal, in a loop file.
 */
import { parseArgs } from 'node:util'
import { installDocker } from '../../test/docker/engines/docker.ts'
import { Cleanup, enterOwnNetwork } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { requireProgram } from '../measure/processes.ts'
import { mountJournalledExt4 } from './testbed/journal.ts'
import { measureLink, measureRedis, measureRoute } from './testbed/network.ts'
import { measureDisk, measureProtectedWrites, measureReads, measureWrites } from './testbed/storage.ts'
import { type Row, Testbed } from './testbed/testbed.ts'

/** `reads` is first because it counts the cache of all volumes, and `link` is last because it adds a node. */
const PARTS = {
  reads: measureReads,
  writes: measureWrites,
  protected: measureProtectedWrites,
  redis: measureRedis,
  route: measureRoute,
  disk: measureDisk,
  link: measureLink
}
const PACKAGES = { pgbench: 'postgresql', 'redis-benchmark': 'redis-tools', wrk: 'wrk', fincore: 'util-linux-extra' }
const JOURNALLED_GIB = 20

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '2' },
    replicas: { type: 'string', default: '30' },
    journal: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false }
  }
})
const names = Object.keys(PARTS)
const chosen = values.only?.split(',') ?? names
const options = { rounds: Number(values.rounds), seconds: Number(values.seconds), replicas: Number(values.replicas) }
if (!chosen.every(name => names.includes(name))) throw new Error(`--only: expected some of ${names.join(',')}`)
for (const [name, value] of Object.entries(options))
  if (!Number.isInteger(value) || value < 1) throw new Error(`--${name}: expected a whole number from 1`)

function limitOf({ hivemind, ratio = NaN, ratioMin, ratioMax, max }: Row): { text: string; isMet: boolean } | null {
  if (ratioMin !== undefined) return { text: `at least ${ratioMin} times`, isMet: ratio >= ratioMin }
  if (ratioMax !== undefined) return { text: `at most ${ratioMax} times`, isMet: ratio <= ratioMax }
  return max === undefined ? null : { text: `at most ${max}`, isMet: hivemind <= max }
}

function rowText(row: Row): string {
  const limit = limitOf(row)
  const verdict = limit === null ? '-' : `${limit.text}: ${limit.isMet ? 'met' : 'not met'}`
  const figures = [row.baseline.toFixed(0), row.hivemind.toFixed(0), row.ratio?.toFixed(2) ?? '-']
  return `| ${[row.work, row.beside ?? 'Docker', ...figures, verdict].join(' | ')} |`
}

function print(line: string): void {
  if (!values.json) console.log(line)
}

for (const [program, debian] of Object.entries(PACKAGES)) requireProgram(program, debian)
installDocker()
process.env['TMPDIR'] ??= '/var/tmp' // /tmp may be in memory.
enterOwnNetwork()
const cleanup = new Cleanup()
try {
  if (values.journal) process.env['TMPDIR'] = await mountJournalledExt4(cleanup, JOURNALLED_GIB)
  const testbed = await Testbed.start(cleanup, options)
  const rows: Row[] = []
  print('| work | beside | baseline | hivemind | ratio | limit |\n|---|---|---|---|---|---|')
  for (const [, measure] of Object.entries(PARTS).filter(([name]) => chosen.includes(name))) {
    for await (const row of measure(testbed)) {
      rows.push(row)
      print(rowText(row))
    }
  }
  if (rows.some(row => limitOf(row)?.isMet === false)) process.exitCode = 1
  const disk = values.journal ? 'an ext4 with a journal, in a loop file' : "the machine's own file system"
  console.log(
    values.json ? JSON.stringify(rows) : `${await testbed.docker.version()}; on ${disk}; ${loadAverageText()}`
  )
} finally {
  cleanup.run()
}
