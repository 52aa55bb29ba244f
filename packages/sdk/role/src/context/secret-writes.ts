/** Secrets that a role writes itself, such as the keys that it makes. Their names begin with that of the role. */
import { HivemindError } from '@hivemind/base'
import type { Manifest } from '../definition/manifest.ts'
import { errorFrom } from '../errors.ts'

/** Name of the request to the agent. */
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
export const secretNameProblem = (role: string, name: string): string | null =>
  name.startsWith(`${role}.`) ? null : `role ${role} may only write secrets whose names begin with "${role}."`

export function makeSecretWriter (
  { name: role }: Pick<Manifest, 'name'>, signal: AbortSignal,
  request: (name: string, input: SecretWriteInput) => Promise<unknown>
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
