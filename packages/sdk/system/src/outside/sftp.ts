/**
 * Why restic cannot begin a session with an sftp server. restic often ends before it has passed on what ssh has said,
 * and then reports only `EOF`, so ssh is asked again.
 */
import { quoteError, quoteOutput } from '../evidence.ts'
import { type ProgramError, run } from '../programs.ts'

const ASK_MS = 15_000
const NEW_KEY = 'the backup host has a new ssh host key'
const UNKNOWN_KEY = 'the ssh host key of the backup host is unknown'

/** What a failure says about the host key. For one that has changed, it says which entry of which file differs. */
export interface HostKeyFault {
  readonly known?: { readonly name: string; readonly file: string }
}

/** @returns `USER@HOST` or `HOST`; undefined for a repository that is not on an sftp server */
export const sftpDestination = (repository: string): string | undefined =>
  /^sftp:((?:\w[\w.-]*@)?\w[\w.-]*):/.exec(repository)?.[1]

/** @returns undefined if ssh has no complaint */
export async function askSsh(
  destination: string,
  env: NodeJS.ProcessEnv,
  signal: AbortSignal
): Promise<string | undefined> {
  const words = ['-o', 'BatchMode=yes', '-s', '--', destination, 'sftp']
  const said = await run('ssh', words, { env, signal, timeoutMs: ASK_MS }).then(
    () => '',
    ({ stderr = '' }: Partial<ProgramError>) => stderr
  )
  signal.throwIfAborted()
  return said.trim() === '' ? undefined : explainSsh(said)
}

function explainSsh(said: string): string {
  if (!said.includes('Host key verification failed') || said.includes('REVOKED HOST KEY'))
    return `ssh cannot reach or log in to the backup host: ${quoteOutput(said, 240)}`
  const [, name] = /^Host key for (\S+) has changed/m.exec(said) ?? []
  if (name === undefined) return UNKNOWN_KEY
  const [, file] = /^Offending \S+ key in (.+):\d+\s*$/m.exec(said) ?? []
  const [fingerprint] = /^SHA256:[\w+/]+/m.exec(said) ?? []
  return quoteError(`${NEW_KEY}${fingerprint === undefined ? '' : `, ${fingerprint}`}; ${file} has another for ${name}`)
}

/** The text may be that of another node, and a remedy puts its parts into a command, so only plain ones count. */
const KNOWN = /; (\/[\w./-]*known_hosts[\w.-]*) has another for ([\w[][\w.:[\]-]*)$/

/**
 * Read the message of a failure, which is all that a hypervisor reports. An entry for another host than the destination
 * is left out; if that is an alias, ssh itself names the entry.
 *
 * @returns undefined if it is about no key
 */
export function hostKeyFault(message: string, destination: string): HostKeyFault | undefined {
  if (!message.includes(NEW_KEY)) return message.includes(UNKNOWN_KEY) ? {} : undefined
  const [, file, name] = KNOWN.exec(message) ?? []
  if (file === undefined || name === undefined) return undefined
  const isDestination = name.replace(/^\[(.*)\]:\d+$/, '$1') === destination.replace(/^.*@/, '').toLowerCase()
  return isDestination ? { known: { name, file } } : {}
}
