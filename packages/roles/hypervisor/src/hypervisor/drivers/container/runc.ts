/**
 * Chooses the runc of this node, and finds the container escapes that are known for its version. Starts runc, and
 * dpkg-query or rpm. See https://github.com/opencontainers/runc/security
 */
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync
} from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { Problem } from '@hivemind/role'
import { findProgram, run } from '@hivemind/system'
import { type HypervisorFact, UNKNOWN_RUNC } from '../../../shared/facts.ts'
import { unusableRuncProblem } from '../../problems.ts'

type RuncFact = NonNullable<HypervisorFact['runc']>

/** A folder in the role's working directory, and the first in its PATH. It has a link to the runc of the setting. */
const PROGRAMS = 'programs'

/** From now on this process, and those that it starts, find the runc of the setting. */
export function preferChosenRunc(): void {
  const [directory, path = ''] = [resolve(PROGRAMS), process.env['PATH']]
  if (!path.split(delimiter).includes(directory)) process.env['PATH'] = `${directory}${delimiter}${path}`
}

export class RuncProgram {
  /** Undefined on a node without runc. */
  fact: RuncFact | undefined
  /** Why the runc of the setting is not used; empty if it is. */
  #failure = ''
  #checked = ''

  /** If the setting names no usable runc, the node uses that of its system, so that containers still start. */
  async check(chosen: string | undefined): Promise<void> {
    const files = JSON.stringify([chosen, findProgram('runc')].map(identityOf))
    if (files === this.#checked && this.fact?.version !== UNKNOWN_RUNC) return
    this.#failure =
      chosen === undefined
        ? ''
        : await versionOf(chosen).then(
            () => '',
            (error: Error) => error.message
          )
    rmSync(PROGRAMS, { recursive: true, force: true })
    if (chosen !== undefined && this.#failure === '') {
      mkdirSync(PROGRAMS)
      symlinkSync(chosen, join(PROGRAMS, 'runc'))
    }
    preferChosenRunc()
    const program = findProgram('runc')
    this.fact = program === undefined ? undefined : await examine(program)
    this.#checked = JSON.stringify([chosen, program].map(identityOf))
  }

  problems(node: string): readonly Problem[] {
    return this.#failure === '' ? [] : [unusableRuncProblem(node, this.#failure)]
  }
}

/** Changes when the file is installed, replaced or made executable. */
const identityOf = (path: string | undefined): string =>
  path !== undefined && existsSync(path) ? `${path} ${statSync(path).ctimeMs}` : (path ?? '')

async function versionOf(program: string): Promise<string> {
  try {
    accessSync(program, constants.X_OK)
  } catch {
    throw new Error(`${program} is missing, or not executable`)
  }
  const [, version] = /^\S+ version (\d\S{0,63})/.exec((await run(program, ['--version'])).stdout) ?? []
  if (version === undefined) throw new Error(`${program} is no runc`)
  return version
}

async function examine(program: string): Promise<RuncFact> {
  const version = await versionOf(program).catch(() => null)
  if (version === null) return { version: UNKNOWN_RUNC, escapes: [] }
  const isSuspect = escapesOf(version).length > 0
  return { version, escapes: isSuspect ? escapesOf(version, await changelogOf(realpathSync(program))) : [] }
}

/** The changelog of the package that owns a file; empty if there is no package, or the system keeps no changelogs. */
async function changelogOf(path: string): Promise<string> {
  try {
    if (findProgram('dpkg-query') === undefined)
      return (await run('rpm', ['--query', '--changelog', '--file', path])).stdout
    const [name = ''] = (await run('dpkg-query', ['--search', path])).stdout.split(':')
    return gunzipSync(readFileSync(join('/usr/share/doc', name, 'changelog.Debian.gz'))).toString()
  } catch {
    return ''
  }
}

/** Each entry has the first fixed release of each line. */
const ESCAPES = [
  { names: ['CVE-2024-21626'], fixedIn: ['1.1.12'] },
  { names: ['CVE-2025-31133', 'CVE-2025-52565', 'CVE-2025-52881'], fixedIn: ['1.2.8', '1.3.3', '1.4.0-rc.3'] },
  { names: ['CVE-2026-41579'], fixedIn: ['1.3.6', '1.4.3', '1.5.0-rc.3'] }
] as const

/** Numbers that sort as the releases do. Debian writes `1.1.5+ds1` and `1.0.0~rc93`. */
function parseVersion(version: string): readonly number[] {
  const [, major, minor, patch, candidate] = /^(\d+)\.(\d+)\.(\d+)(?:[-~]rc\.?(\d+))?/.exec(version) ?? []
  return [major ?? 0, minor ?? 0, patch ?? 0, candidate ?? Number.MAX_SAFE_INTEGER].map(Number)
}

const compare = (one: readonly number[], other: readonly number[]): number =>
  one.map((part, index) => part - (other[index] ?? 0)).find(difference => difference !== 0) ?? 0

function hasFix(version: string, fixedIn: readonly string[]): boolean {
  const own = parseVersion(version)
  const fix = fixedIn.map(parseVersion).findLast(one => compare(one.slice(0, 2), own) <= 0)
  return fix !== undefined && compare(own, fix) >= 0
}

/** @param changelog - that of runc's package, because distributions backport fixes without changing the version */
export const escapesOf = (version: string, changelog = ''): string[] =>
  ESCAPES.flatMap(({ names, fixedIn }) => (hasFix(version, fixedIn) ? [] : names)).filter(
    name => !changelog.includes(name)
  )
