/**
 * Which tests run against the bugs of a package: its own tests by kind, the cheapest first.
 *
 * Reads the file tree.
 */
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { findTests, usesAgents } from '../testing/files.ts'
import { folderOfPackage } from '../workspaces.ts'
import { type Mutant, type PackageName, packageOf } from './mutant.ts'

/** Kinds of tests, the cheapest first. */
export const KINDS = ['text', 'unit', 'property', 'simulation'] as const
export type Kind = (typeof KINDS)[number]
export type TestKind = Exclude<Kind, 'simulation'>

type Simulation = 'raft' | 'kernel' | 'tasks' | 'restores' | 'moves' | 'joins' | 'forgeries' | 'epochs' | 'lags'

/** Simulations that run the code of a package, the fastest first. */
const SIMULATIONS_OF: Readonly<Partial<Record<PackageName, readonly Simulation[]>>> = {
  raft: ['raft', 'kernel', 'restores'],
  kernel: ['kernel', 'restores'],
  control: ['kernel'],
  wal: ['kernel']
}

/** Roles, tasks and cron jobs run in one simulation only. */
const OF_TASKS = /^(tasks|cron|roles)\/|\/(role-assignment|task-collection|writer-check)\.ts$/

/** Addresses matter in these simulations only. */
const OF_ADDRESSES = /\/(advertised-addresses|peers)\.ts$/

/** Classes of bugs that need the faults of one simulation. */
const OF_CLASSES: Readonly<Record<string, Simulation>> = { M9: 'forgeries', M10: 'epochs', C6: 'lags' }

/** Simulations that run the code of a mutant's file. */
export function simulationsOf(mutant: Mutant): readonly Simulation[] {
  if (/^(control|kernel)$/.test(packageOf(mutant)) && OF_TASKS.test(mutant.file)) return ['tasks']
  if (mutant.file === 'proposals/never-ready.ts') return ['joins']
  const ofClass = Object.entries(OF_CLASSES).find(([name]) => mutant.rows.some(row => row === name))
  if (ofClass !== undefined) return [ofClass[1]]
  return OF_ADDRESSES.test(mutant.file) ? ['moves', 'restores'] : (SIMULATIONS_OF[packageOf(mutant)] ?? [])
}

/** The API client is tested against the server in the agent. */
const SERVER = /^packages\/node\/agent\/test\/http\//
const SLOW = /\/(crash\.|bit-flips-|truncated-file|throughput)/

/**
 * Test files of one kind for the package of a mutant: first the one named after the mutated file, then those that
 * import it, and slow ones last.
 */
export function testsOf(root: string, mutant: Mutant, kind: TestKind): readonly string[] {
  const packageName = packageOf(mutant)
  const own = findTests(root, [`${folderOfPackage(packageName)}/test`]).filter(path => !usesAgents(path))
  const server =
    packageName === 'api' ? findTests(root, ['packages/node/agent/test']).filter(path => SERVER.test(path)) : []
  return [...own, ...server]
    .filter(path => kindOf(path) === kind)
    .map(path => ({ path, rank: rank(mutant, path, readFileSync(join(root, path), 'utf8')) }))
    .sort((one, other) => one.rank - other.rank)
    .map(({ path }) => path)
}

function rank({ file, test = basename(file, '.ts') }: Mutant, path: string, text: string): number {
  if (basename(path) === `${test}.test.ts`) return 0
  if (SLOW.test(path)) return 4
  if (text.includes(`/src/${file}'`)) return 1
  return SERVER.test(path) === file.startsWith('http/') ? 2 : 3
}

function kindOf(path: string): TestKind {
  if (basename(path) === 'text.test.ts') return 'text'
  return path.endsWith('.property.test.ts') ? 'property' : 'unit'
}
