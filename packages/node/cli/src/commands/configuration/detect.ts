/** Tells whether `plan` and `apply` are about the configuration of a cluster, or about a Compose file. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { usageError } from '@hivemind/command'
import { readText } from '@hivemind/command/input'

const DEFAULT_FILES = ['hivemind.yaml', 'hivemind.yml']
const COMPOSE_FILE = /^(docker-)?compose\.ya?ml$/
const COMPOSE_OPTIONS = [
  'name',
  'env-file',
  'profile',
  'allow-outside',
  'canary',
  'shadow',
  'expires',
  'pull',
  'builder',
  'agree-terms',
  'detach'
]

export const pruneOption = {
  kind: 'flag', about: 'For a configuration of the cluster: remove what its source has created and no longer has.'
} as const

/** The key `hivemind` is at the top, which Compose forbids: at the start of a line, or first in the file. */
export const isConfiguration = (text: string): boolean =>
  /^["']?hivemind["']? *:/m.test(text) || /^[\s{]*["']?hivemind["']? *:/.test(text.replace(/^ *#.*/gm, ''))

/** Looking into a pipe would take its text from the reader of Compose files. */
function hasConfiguration (path: string): boolean {
  try {
    return path !== '-' && statSync(path).isFile() && isConfiguration(readText(path))
  } catch { return false } // The reader says why.
}

/** @returns the files of a configuration; null if they are Compose files. @throws {HivemindError} HIVE_CLI_USAGE */
export function findConfiguration (
  options: Readonly<Record<string, unknown>> & { readonly file: readonly string[] | undefined, readonly prune: boolean }
): readonly string[] | null {
  const { file: given, prune } = options
  const files = given ?? DEFAULT_FILES.filter(name => existsSync(name)).slice(0, 1)
  if (prune && files.length === 0)
    throw usageError(`--prune needs a configuration: there is no ${DEFAULT_FILES[0]} here`)
  if (!prune) {
    if (!files.some(hasConfiguration)) return null
    if (given === undefined && readdirSync('.').some(name => COMPOSE_FILE.test(name))) return null
  }
  const stray = COMPOSE_OPTIONS.find(name => options[name] !== undefined && options[name] !== false)
  if (stray !== undefined) throw usageError(`--${stray} is for Compose files, and ${files[0]} is a configuration`)
  return files
}
