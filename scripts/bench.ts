/**
 * `npm run bench [-- NAME... [--FLAG...]]`: runs the named benchmarks, or all, and prints their results. `--help`
 * describes them, and `--quick` runs the headline ones beside their peers.
 *
 * Starts each one as its own process, so that none warms up another. Flags are passed on to each.
 */
import { spawnSync } from 'node:child_process'
import { globSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { checkQuickRuns, QUICK_RUNS } from '../bench/measure/quick-runs.ts'
import { buildPackages } from './testing/build.ts'

const root = join(import.meta.dirname, '..')
const words = process.argv.slice(2)
const firstFlag = words.findIndex(word => word.startsWith('--'))
const chosen = firstFlag === -1 ? words : words.slice(0, firstFlag)
const flags = words.slice(chosen.length)
/** The file of each benchmark by its name. Those of one subject share a folder, and their helpers are further down. */
const files = new Map(
  globSync('bench/*/*.ts', { cwd: root, exclude: ['bench/measure/*'] })
    .sort()
    .map(path => [basename(path, '.ts'), join(root, path)])
)
const names = [...files.keys()].filter(name => chosen.length === 0 || chosen.includes(name))
/** The comment at the top of a benchmark. */
const aboutOf = (name: string): string =>
  (/^\/\*\*\n(.*?)\n \*\//s.exec(readFileSync(files.get(name) ?? '', 'utf8'))?.[1] ?? '').replace(/^ \* ?/gm, '  ')

if (flags.includes('--help')) {
  console.log('usage: npm run bench -- [NAME...] [--peer etcd|serf|knot|nats] [--json] [--FLAG...]')
  console.log(
    `       npm run bench -- --quick, in ten minutes:\n${QUICK_RUNS.map(run => `         ${run}`).join('\n')}`
  )
  for (const name of names) console.log(`\n${name}\n${aboutOf(name)}`)
  process.exit(names.length === 0 ? 1 : 0)
}
const isQuick = flags.includes('--quick')
/** Each is a name and flags. */
const runs = isQuick
  ? QUICK_RUNS.map(run => run.split(' '))
      .filter(([name = '']) => names.includes(name))
      .map(run => [...run, ...flags.filter(flag => flag !== '--quick')])
  : names.map(name => [name, ...flags])
if (isQuick) checkQuickRuns()
if (runs.length > 0) buildPackages(root)
else console.log(`bench/ has no benchmark named ${words.join(' ')}`)
const failed = runs.filter(([name = '', ...given]) => {
  console.log(`\n${[name, ...given].join(' ')}`)
  const program = ['--conditions=hivemind-src', files.get(name) ?? '', ...given]
  return spawnSync(process.execPath, program, { cwd: root, stdio: 'inherit' }).status !== 0
})
if (failed.length > 0) console.log(`\nfailed: ${failed.map(run => run.join(' ')).join(', ')}`)
process.exitCode = failed.length > 0 || runs.length === 0 ? 1 : 0
