/** Reads what opens a repository: its location, the keys of its server, and the recovery key. */
import { encodeRecoveryKey, parseRecoveryKey } from '@hivemind/api/internal'
import { type Context, usageError } from '@hivemind/command'
import { readRecoveryKey, readText } from '@hivemind/command/input'
import { backupLocation } from '@hivemind/contracts'
import { accessProblem, S3_VARIABLES } from '@hivemind/system/restic'

export interface Repository {
  readonly location: string
  readonly keys: Readonly<Record<string, string>>
}

export const keysFileOption = {
  kind: 'text',
  value: 'FILE',
  about: 'For S3: a file with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; - for stdin.'
} as const

const KEYS_HINT = 'Give --keys-file FILE, with the lines AWS_ACCESS_KEY_ID=... and AWS_SECRET_ACCESS_KEY=...'
const ASSIGNMENT = /^(?:export\s+)?(\w+)\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s"']*))(?:\s+#.*)?$/

/** Reads an environment file, or a credentials file of AWS with one profile. No error quotes it, since it is secret. */
export function parseKeys(text: string): Record<string, string> {
  const keys: Record<string, string> = {}
  for (const [index, line] of text
    .split(/\r\n?|\n/)
    .map(line => line.trim())
    .entries()) {
    if (/^($|[#;[])/.test(line)) continue
    const [, given, ...values] = ASSIGNMENT.exec(line) ?? []
    if (given === undefined) throw usageError(`line ${index + 1} of the keys file is not NAME=VALUE`, KEYS_HINT)
    const name = given.toUpperCase().replace(/^(AWS_)?REGION$/, 'AWS_DEFAULT_REGION')
    const value = values.join('')
    if (!S3_VARIABLES.includes(name)) continue
    if ((keys[name] ?? value) !== value) throw usageError(`the keys file has two values for ${name}`, 'Keep one.')
    keys[name] = value
  }
  return keys
}

/** @throws {HivemindError} HIVE_CLI_USAGE */
export function readRepository(given: string, keysFile: string | undefined): Repository {
  const { data: location, error } = backupLocation.safeParse(given.replace(/\/+$/, ''))
  if (location === undefined) throw usageError(`the repository is invalid: ${error.issues[0]?.message}`)
  if (keysFile !== undefined && !location.startsWith('s3:'))
    throw usageError('only S3 takes a keys file', 'Omit it. For sftp, each node uses its own ssh configuration.')
  const keys = keysFile === undefined ? {} : parseKeys(readText(keysFile))
  const problem = accessProblem({ repository: location, keys })
  if (problem !== null) throw usageError(problem, KEYS_HINT)
  return { location, keys }
}

/**
 * Read the recovery key, and return its canonical spelling, which is the password of the cluster's repository.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE
 */
export async function readExactRecoveryKey(context: Context, file: string | undefined): Promise<string> {
  const text = await readRecoveryKey(context, file)
  const key = parseRecoveryKey(text)
  if (typeof key !== 'string') return encodeRecoveryKey(key)
  throw usageError(
    text === '' ? 'no recovery key was given' : `invalid recovery key: ${key}`,
    'Give --recovery-key-file FILE, with the latest key shown by hivemind init or hivemind secret rotate.'
  )
}
