/**
 * The key with which this node's sshd identifies itself: that of a secret, which all nodes share, or one of its own.
 */
import { rm } from 'node:fs/promises'
import { resolve } from 'node:path'
import { HOST_KEY_SECRET } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { ProgramError, readIfAny, renameDurably, replaceFileSync, run, syncFile } from '@hivemind/system'
import { SSH_KEYGEN, SSHD } from '../config-check.ts'
import { FILES } from '../sessions.ts'

const NEXT_FILE = `${FILES.hostKey}.next`
/** Reasons for which a secret stays unreadable until somebody changes it. */
const LASTING = new Set(['HIVE_SECRET_DENIED', 'HIVE_SECRET_BINARY'])

export class HostKey {
  /** Why the secret is not used; empty if it is, or if there is none. */
  problem = ''
  /** Whether the key is that of the secret, so that a new proxy gets it too. */
  isShared = false
  /** The text that sshd is known to accept. */
  #working: string | null = null
  #public: { readonly of: string | null; readonly key: string } | null = null

  /** Type and public key of the file that `write` has left. A key from the secret has no .pub file. */
  async readPublicKey(): Promise<string> {
    if (this.#public?.of !== this.#working) {
      const { stdout } = await run(SSH_KEYGEN, ['-y', '-P', '', '-f', FILES.hostKey])
      this.#public = { of: this.#working, key: stdout.trim().split(' ').slice(0, 2).join(' ') }
    }
    return this.#public.key
  }

  /** Make sure that the file has a working key: that of the secret, or else the present one, or else a new one. */
  async write({ secret }: Pick<Context<unknown>, 'secret'>): Promise<void> {
    const present = readIfAny(FILES.hostKey)
    try {
      this.problem = await this.#install(await secret(HOST_KEY_SECRET))
      this.isShared = this.problem === ''
    } catch (error) {
      const { code = '', message } = error as { readonly code?: string; readonly message: string }
      if (code === 'HIVE_SECRET_UNKNOWN' || LASTING.has(code)) this.isShared = false
      if (code === 'HIVE_SECRET_UNKNOWN') this.problem = ''
      else if (LASTING.has(code)) this.problem = code === 'HIVE_SECRET_BINARY' ? 'it is not UTF-8 text' : message
      else if (present === null) throw error // With a generated key, clients would see the host key change.
    }
    if (this.#working !== null && readIfAny(FILES.hostKey) === this.#working) return
    if (present !== null && (await this.#install(present)) === '') return
    await rm(FILES.hostKey, { force: true })
    await run(SSH_KEYGEN, ['-q', '-t', 'ed25519', '-N', '', '-C', 'ssh-proxy', '-f', FILES.hostKey])
    for (const path of [FILES.hostKey, `${FILES.hostKey}.pub`]) await syncFile(path)
    this.#working = readIfAny(FILES.hostKey)
  }

  /** @returns why sshd cannot use it; empty when it is the host key now */
  async #install(given: string): Promise<string> {
    // Editors and Windows add byte order marks, carriage returns and indentation, which OpenSSH does not read.
    const text = `${given
      .trim()
      .split(/\s*[\r\n]\s*/)
      .join('\n')}\n`
    if (text === this.#working && text === readIfAny(FILES.hostKey)) return ''
    if (/^PuTTY-User-Key-File/.test(text)) return 'it is a PuTTY key; export it in OpenSSH format'
    if (!text.includes('PRIVATE KEY-----'))
      return /AAAA/.test(text) ? 'it is a public key; expected the file without .pub' : 'it is not a private key'
    replaceFileSync(NEXT_FILE, text)
    const problem = await problemOfFile(resolve(NEXT_FILE))
    if (problem === '') {
      renameDurably(NEXT_FILE, FILES.hostKey)
      this.#working = text
    } else await rm(NEXT_FILE)
    return problem
  }
}

async function problemOfFile(path: string): Promise<string> {
  try {
    await run(SSH_KEYGEN, ['-y', '-P', '', '-f', path])
    await run(SSHD, ['-t', '-f', '/dev/null', '-h', path])
    return ''
  } catch (error) {
    if (!(error instanceof ProgramError) || !/key/i.test(error.stderr)) throw error
    return /passphrase/.test(error.stderr) ? 'it has a passphrase' : 'it is damaged, or of a type that sshd refuses'
  }
}
