/**
 * `npm run outdated`: compares the pinned Node with the newest release of its line, and lists the packages that have
 * newer versions. The exit code is 1 if Node or a package is behind within its range, and 2 if npm cannot tell. A new
 * major version is only listed, because somebody must first decide to take it.
 *
 * Runs npm in the working directory, which asks the user's registry. It changes nothing.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { isOlder } from '../packages/core/base/src/version.ts'

/** A row of `npm outdated`. `wanted` is the newest version within the range in package.json. */
interface Outdated {
  readonly current?: string
  readonly wanted: string
  readonly latest: string
}

interface Row {
  readonly name: string
  readonly locked: string
  readonly wanted: string
  readonly latest: string
}

const { packages: LOCKED } = JSON.parse(readFileSync('package-lock.json', 'utf8')) as {
  readonly packages: Readonly<Record<string, { readonly version: string }>>
}

/** `npm outdated` also exits with 1 when it has found something, so only the output shows a failure. */
function askNpm(...words: readonly string[]): unknown {
  const { stdout, stderr, error } = spawnSync('npm', [...words, '--json', '--prefer-online'], { encoding: 'utf8' })
  const answer: unknown = /^[[{"]/.test(stdout ?? '') ? JSON.parse(stdout) : null
  if (answer !== null && Object(answer).error?.summary === undefined) return answer
  throw new Error(`npm ${words.join(' ')} failed: ${error?.message ?? stderr.trim()}`)
}

/** package.json pins one version, so `npm outdated` would never want a newer one. */
function nodeRow(): Row {
  const locked = LOCKED['node_modules/node']?.version ?? ''
  const releases = [askNpm('view', 'node', 'versions')]
    .flat()
    .map(String)
    .filter(one => /^[\d.]+$/.test(one))
  const newest = (versions: readonly string[]): string =>
    versions.reduce((one, other) => (isOlder(one, other) ? other : one), locked)
  const line = releases.filter(version => Number.parseInt(version, 10) === Number.parseInt(locked, 10))
  return { name: 'node', locked, wanted: newest(line), latest: newest(releases) }
}

/** npm has a row for each workspace that uses a package. */
function packageRows(): Row[] {
  const found = askNpm('outdated') as Readonly<Record<string, Outdated | readonly Outdated[]>>
  const rows = Object.entries(found)
    .filter(([name]) => name !== 'node')
    .flatMap(([name, uses]) =>
      [uses].flat().map(({ current, wanted, latest }): Row => {
        if (current === undefined) throw new Error(`${name} is not installed; run npm ci first`)
        return { name, locked: current, wanted, latest }
      })
    )
  return [...new Map(rows.map(row => [JSON.stringify(row), row])).values()]
}

const isBehind = ({ locked, wanted }: Row): boolean => isOlder(locked, wanted)

function printList(title: string, lines: readonly string[]): void {
  if (lines.length > 0) console.log(`\n${title}\n  ${lines.join('\n  ')}`)
}

function report(node: Row, packages: readonly Row[]): number {
  console.log(
    isBehind(node)
      ? `Node ${node.locked} is pinned, and ${node.wanted} is the newest release of its line.`
      : `Node ${node.locked} is the newest release of its line.`
  )
  printList(
    'Newer versions within the ranges in package.json:',
    packages.filter(isBehind).map(({ name, locked, wanted }) => `${name} ${locked} -> ${wanted}`)
  )
  const limited = [node, ...packages].filter(({ wanted, latest }) => isOlder(wanted, latest))
  printList(
    'Newer versions outside of those ranges:',
    limited.map(({ name, locked, latest }) => `${name} ${locked} -> ${latest}`)
  )
  if (![node, ...packages].some(isBehind)) return 0
  console.log('\ndocs/internals/dependencies.md has the steps of an update.')
  return 1
}

try {
  process.exitCode = report(nodeRow(), packageRows())
} catch (error) {
  console.error((error as Error).message)
  process.exitCode = 2
}
