/**
 * Runs scripts as root on other machines, through the user's own `ssh`, with their configuration, agent and known
 * hosts. Scripts and their input travel on stdin, so nothing of them shows in a process list or in the log of sudo.
 */
import { spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { stripVTControlCharacters } from 'node:util'
import { run } from '@hivemind/system'
import { failure, refusal } from '../errors.ts'

export interface Reporter {
  readonly step: (text: string) => void
  readonly done: (text: string) => void
  readonly hint: (text: string) => void
}

export interface ScriptOptions {
  readonly input?: string | Buffer | Readable
  /** Gets each line that the script writes to stderr. */
  readonly onLine?: (line: string) => void
}

/** Quote words, so that a shell takes them literally. */
export const quoted = (...words: readonly string[]): string =>
  words.map(word => `'${word.replaceAll("'", "'\\''")}'`).join(' ')

/** The script is the first line of stdin, so one that has not arrived completely does not run at all. */
const READ_SCRIPT = 'read -r script && eval "$(echo "$script" | base64 -d)"'
/** The script gets `SSH_CONNECTION` as `$0`, because sudo drops variables. */
const AS_ROOT = `sh -c '[ "$(id -u)" = 0 ] || set sudo -n; exec "$@" sh -c "$0" "$SSH_CONNECTION"' '${READ_SCRIPT}'`
/** This line marks the start of the script's output, because login scripts may print something before it. */
const BEGIN = 'hivemind-output-begins'
const PREAMBLE = `set -eu; cd /; echo ${BEGIN}
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8`
const OPTIONS = [
  'ConnectTimeout=20',
  'ServerAliveInterval=10',
  'ServerAliveCountMax=6',
  'RemoteCommand=none',
  // One connection for each machine: a password is typed once, and `ufw limit` allows only five in 30 seconds.
  'ControlMaster=auto',
  'ControlPersist=120'
]
const DESTINATION = /^(?:ssh:\/\/)?(\w[\w.@-]*@)?(?:\[([\da-f:.]+)\]|(\w[\w.-]*))(?::(\d{1,5}))?$/i
/** The largest output is a package. */
const OUTPUT_BYTES_MAX = 512 * 2 ** 20
const COMPLAINTS_MAX = 40
const EXIT_OF_SSH = 255
/** The refusals of sudo and of sudo-rs, and that of a shell which finds neither. */
const SUDO_REFUSAL = /sudo(-rs)?: ((a password|interactive authentication) is required|I'm sorry|not found)/
/** The forced command that cloud-init gives to the keys of root. */
const OTHER_ACCOUNT = /Please login as the user "(?!NONE")(\w[\w.-]{0,31})"/
const ANSWER_BYTES_MAX = 4_096
const ANSWER_LENGTH_MAX = 200
/** The path of a socket may have 103 bytes on macOS. Our names take 23 of them, and ssh appends 17 at first. */
const TMPDIR_BYTES_MAX = 63

/** The arguments of ssh for `[user@]host[:port]`. @throws {HivemindError} HIVE_INSTALL_REFUSED */
export function destinationWords(destination: string): string[] {
  const [, user = '', address, host = address, port] = DESTINATION.exec(destination) ?? []
  if (host === undefined) throw refusal(`"${destination}" is no machine; expected [user@]host[:port]`)
  return [...(port === undefined ? [] : ['-p', port]), '--', user + host]
}

const lastLineOf = (text: string): string =>
  (stripVTControlCharacters(text).trim().split('\n').at(-1) ?? '').replace(/\p{Cc}/gu, '').slice(0, ANSWER_LENGTH_MAX)

/**
 * Why a script has failed, from what it, sudo and ssh have written to stderr.
 *
 * @param answer - what the account has written to stdout instead of running the script, as a forced command does
 */
export function explainExit(code: number | null, lines: readonly string[], answer = ''): string {
  const all = lines.join('\n')
  const last = lines.at(-1) ?? `exit code ${code}`
  if (all.includes('REMOTE HOST IDENTIFICATION HAS CHANGED') && code === EXIT_OF_SSH)
    return (
      'its host key differs from the one in your known hosts; find out why before you remove the old key with ' +
      'ssh-keygen -R'
    )
  if (all.includes('Host key verification failed')) return 'its host key is unknown; log in once with ssh to check it'
  if (SUDO_REFUSAL.test(last)) return `the account must be root, or have sudo without a password (${last})`
  if (last.includes('must have a tty to run sudo'))
    return 'its sudo needs a terminal; add "Defaults:ACCOUNT !requiretty" with visudo, or log in as root'
  const [, account] = OTHER_ACCOUNT.exec(answer) ?? []
  if (account !== undefined) return `the machine accepts only the account ${account}; specify it as ${account}@HOST`
  const said = lastLineOf(answer)
  if (code !== EXIT_OF_SSH && code !== null)
    return said === '' ? last : `the account cannot run commands, and the login printed "${said}" (${last})`
  return `the ssh connection has failed${lines.length === 0 ? '' : `: ${lines.slice(-3).join('; ')}`}`
}

export class Ssh {
  readonly signal: AbortSignal
  readonly #sockets = mkdtempSync(join(Buffer.byteLength(tmpdir()) > TMPDIR_BYTES_MAX ? '/tmp' : tmpdir(), 'hm-'))
  readonly #options: readonly string[]

  /** @param canAsk - whether ssh may ask for passwords, and about unknown host keys */
  constructor(signal: AbortSignal, canAsk: boolean) {
    this.signal = signal
    this.#options = [...OPTIONS, ...(canAsk ? [] : ['BatchMode=yes'])].flatMap(option => ['-o', option])
  }

  /** @returns the script's stdout @throws {HivemindError} HIVE_INSTALL_FAILED */
  async run(destination: string, script: string, { input = '', onLine }: ScriptOptions = {}): Promise<Buffer> {
    // The %C of ssh would make the path too long.
    const socket = join(this.#sockets, hash('sha256', destination).slice(0, 12))
    const words = ['-T', '-o', `ControlPath="${socket}"`, ...this.#options, ...destinationWords(destination), AS_ROOT]
    const child = spawn('ssh', words, { signal: this.signal })
    const [pieces, complaints]: [Buffer[], string[]] = [[], []]
    let bytes = 0
    child.stdout.on('data', (piece: Buffer) => {
      bytes += piece.length
      if (bytes > OUTPUT_BYTES_MAX) child.kill()
      else pieces.push(piece)
    })
    createInterface(child.stderr).on('line', line => {
      if (line !== '' && complaints.push(line) > COMPLAINTS_MAX) complaints.shift()
      onLine?.(line)
    })
    child.stdin.on('error', () => {}) // The exit code says why it reads no more.
    child.stdin.write(`${Buffer.from(`${PREAMBLE}\n${script}`).toString('base64')}\n`)
    if (input instanceof Readable) input.pipe(child.stdin)
    else child.stdin.end(input)
    const code = await new Promise<number | null>((resolve, reject) => {
      child.on('close', resolve).on('error', ({ message }) => reject(failure(`cannot run ssh: ${message}`)))
    })
    const output = Buffer.concat(pieces)
    const hasBegun = output.includes(BEGIN)
    const answer = hasBegun ? '' : output.subarray(-ANSWER_BYTES_MAX).toString()
    if (code !== 0) throw failure(`${destination}: ${explainExit(code, complaints, answer)}`)
    if (!hasBegun) throw failure(`${destination}: the account cannot run commands`)
    return output.subarray(output.indexOf(BEGIN) + BEGIN.length + 1)
  }

  /** The host behind a name of the user's configuration. */
  async hostOf(destination: string): Promise<string> {
    const { stdout } = await run('ssh', ['-G', ...destinationWords(destination)])
    return /^hostname (.+)$/m.exec(stdout)?.[1] ?? destination
  }

  async close(): Promise<void> {
    await Promise.allSettled(
      readdirSync(this.#sockets).map(
        async name => await run('ssh', ['-F', 'none', '-S', join(this.#sockets, name), '-O', 'exit', 'any'])
      )
    )
    rmSync(this.#sockets, { recursive: true, force: true })
  }
}
