/** Secrets as a role reads them, and a store of them for tests. */
import { HivemindError } from '@hivemind/base'
import type { Manifest } from '../definition/manifest.ts'
import { errorFrom } from '../errors.ts'
import type { SecretWriteInput } from './secret-writes.ts'

/** Name of the request to the agent. */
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

export function makeSecretReader (
  { name: role, secrets = [] }: Pick<Manifest, 'name'> & Partial<Pick<Manifest, 'secrets'>>,
  request: (name: string, input: unknown) => Promise<unknown>
): SecretReader {
  const secretBytes = async (name: string): Promise<Buffer> => {
    if (!name.startsWith(`${role}.`) && !secrets.some(one => one === name || isPrefix(one, name)))
      throw new HivemindError(errorFrom('HIVE_ROLE_UNDECLARED', `role ${role} does not declare ${name} in "secrets"`))
    const { value } = await request(SECRET_REQUEST, { name }) as { readonly value: string }
    return Buffer.from(value, 'base64')
  }
  return {
    secretBytes,
    async secret (name) {
      const bytes = await secretBytes(name)
      try {
        return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
      } catch {
        throw new HivemindError(errorFrom('HIVE_SECRET_BINARY', `secret ${name} is not text; read it with secretBytes`))
      }
    }
  }
}

/** The secrets of a test harness. */
export class SecretsDouble {
  readonly #values = new Map<string, Buffer>()

  constructor (values: Readonly<Record<string, string | Uint8Array>>) {
    for (const [name, value] of Object.entries(values)) this.set(name, value)
  }

  set (name: string, value: string | Uint8Array | null): void {
    if (value === null) this.#values.delete(name)
    else this.#values.set(name, Buffer.from(value))
  }

  get names (): readonly string[] { return [...this.#values.keys()] }

  write (input: unknown): void {
    const { name, value } = input as SecretWriteInput
    this.set(name, value === null ? null : Buffer.from(value, 'base64'))
  }

  read (input: unknown): { readonly value: string } {
    const { name } = input as { readonly name: string }
    const value = this.#values.get(name)
    if (value !== undefined) return { value: value.toString('base64') }
    throw new HivemindError(errorFrom('HIVE_SECRET_UNKNOWN', `there is no secret "${name}"`))
  }
}
