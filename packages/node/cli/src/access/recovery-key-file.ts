/** The file into which `init` and `secret rotate` write a new recovery key. It never replaces an earlier one. */
import { randomUUID } from 'node:crypto'
import { closeSync, fchmodSync, openSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { type Context, usageError } from '@hivemind/command'
import { replaceFileSync } from '@hivemind/system'

const MODE = 0o600

export const newKeyFileOption = {
  kind: 'text',
  value: 'FILE',
  about: 'Write the recovery key to this new file, instead of showing it. The file must not exist.'
} as const

export class RecoveryKeyFile {
  readonly #path: string
  #isEmpty = true

  /** Create the file before the command changes anything. @throws {HivemindError} HIVE_CLI_USAGE */
  constructor(path: string) {
    if (path === '-') throw usageError('--recovery-key-file needs a file', 'Omit the option to print the key instead.')
    this.#path = resolve(path)
    try {
      const descriptor = openSync(this.#path, 'wx', MODE)
      fchmodSync(descriptor, MODE)
      closeSync(descriptor)
    } catch (cause) {
      const { code, message } = cause as NodeJS.ErrnoException
      throw code === 'EEXIST'
        ? usageError(`${path} exists, and may hold an earlier recovery key`, 'Keep that file, and choose another name.')
        : usageError(`cannot create ${path}: ${message}`, 'Choose a file in a folder that you can write to.')
    }
  }

  get path(): string {
    return this.#path
  }

  get isWritten(): boolean {
    return !this.#isEmpty
  }

  /** The key is on the disk when this returns. */
  write(recoveryKey: string): void {
    replaceFileSync(this.#path, `${recoveryKey}\n`, { mode: MODE, temporary: `${this.#path}.${randomUUID()}` })
    this.#isEmpty = false
  }

  /** Call this after a failure. @param mayBeInUse - whether the cluster may have taken the key */
  abandon(mayBeInUse: boolean): void {
    if (this.#isEmpty || !mayBeInUse) rmSync(this.#path, { force: true })
  }

  announce({ progress }: Context): void {
    progress.hint(
      `The recovery key is in ${this.#path}. Keep a copy outside of the cluster, such as in a password manager. ` +
        'Without it, the secrets in a backup cannot be restored.'
    )
  }
}

export const newKeyFile = (path: string | undefined): RecoveryKeyFile | undefined =>
  path === undefined ? undefined : new RecoveryKeyFile(path)
