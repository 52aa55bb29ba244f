/**
 * The members of `context` that read and write secrets. A role reads the secrets that it declares, and writes only
 * those whose names begin with its own.
 */
import { HivemindError } from '@hivemind/base'
import { errorFrom } from '../errors.ts'
import type { Manifest } from '../manifest/manifest.ts'
import type { SendRequest } from './requests.ts'

export const SECRET_REQUEST = 'secret'

export interface SecretReader {
  /**
   * Read a secret as text. The role must declare it in `secrets`, where `tls.*` means all that begin so, or have
   * written it; and `hivemind secret set --roles` must allow it. When it changes, the role reconciles again.
   *
   * Keep it in memory only: no file, log, fact or argument of a process.
   *
   * @throws {HivemindError} HIVE_ROLE_UNDECLARED, HIVE_SECRET_UNKNOWN, HIVE_SECRET_DENIED, HIVE_SECRET_LOCKED;
   *   HIVE_SECRET_NO_VOTER while no voter can be reached; HIVE_SECRET_BINARY when it is not text
   */
  readonly secret: (name: string) => Promise<string>
  /** The same for a secret that is not text. */
  readonly secretBytes: (name: string) => Promise<Buffer>
}

/** Whether a declaration such as `tls.*` contains a name. */
const isPrefix = (declared: string, name: string): boolean =>
  declared.endsWith('*') && name.startsWith(declared.slice(0, -1))

export function makeSecretReader(
  { name: role, secrets = [] }: Pick<Manifest, 'name'> & Partial<Pick<Manifest, 'secrets'>>,
  request: SendRequest
): SecretReader {
  const secretBytes = async (name: string): Promise<Buffer> => {
    if (!name.startsWith(`${role}.`) && !secrets.some(one => one === name || isPrefix(one, name)))
      throw new HivemindError(errorFrom('HIVE_ROLE_UNDECLARED', `role ${role} does not declare ${name} in "secrets"`))
    const { value } = await request(SECRET_REQUEST, { name })
    return Buffer.from(value, 'base64')
  }
  return {
    secretBytes,
    async secret(name) {
      const bytes = await secretBytes(name)
      try {
        return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
      } catch {
        throw new HivemindError(errorFrom('HIVE_SECRET_BINARY', `secret ${name} is not text; read it with secretBytes`))
      }
    }
  }
}

export const SECRET_WRITE_REQUEST = 'secret-write'

/** A null value removes the secret. */
export interface SecretWriteInput {
  readonly name: string
  /** In base64. */
  readonly value: string | null
  /** Roles that may read it. */
  readonly roles: readonly string[]
}

export interface SecretWriter {
  /**
   * Store a secret of the role: its name begins with that of the role and a dot, as `certificates.account`. The role
   * does not reconcile again because of it.
   *
   * @param readers - other roles that may read it
   * @throws {HivemindError} HIVE_SECRET_DENIED, HIVE_SECRET_LIMIT, HIVE_DEGRADED; HIVE_SECRET_NO_VOTER while no voter
   *   can be reached
   */
  readonly writeSecret: (name: string, value: string | Uint8Array, readers?: readonly string[]) => Promise<void>
  /** Remove a secret of the role. It may be gone already. */
  readonly removeSecret: (name: string) => Promise<void>
}

/** Why a role may not write a secret; null when it may. */
const secretNameProblem = (role: string, name: string): string | null =>
  name.startsWith(`${role}.`) ? null : `role ${role} may only write secrets whose names begin with "${role}."`

export function makeSecretWriter(
  { name: role }: Pick<Manifest, 'name'>,
  signal: AbortSignal,
  request: SendRequest
): SecretWriter {
  const write = async (input: SecretWriteInput): Promise<void> => {
    signal.throwIfAborted()
    const problem = secretNameProblem(role, input.name)
    if (problem !== null) throw new HivemindError(errorFrom('HIVE_SECRET_DENIED', problem))
    await request(SECRET_WRITE_REQUEST, input)
  }
  return {
    writeSecret: async (name, value, readers = []) =>
      await write({ name, value: Buffer.from(value).toString('base64'), roles: [...new Set([role, ...readers])] }),
    removeSecret: async name => await write({ name, value: null, roles: [] })
  }
}
