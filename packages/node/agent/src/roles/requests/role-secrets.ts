/**
 * Secrets of the roles of this node: reads them from a voter, keeps them in memory while they are valid, notices when
 * one has changed, and writes those that a role makes itself.
 */
import { HivemindError, LIMITS, NAMES } from '@hivemind/base'
import { type Control, errorFromCode, placingFields, readableBy, type SecretAccess } from '@hivemind/control'
import type { SecretRead, SecretReadRequest, SecretWriteRequest } from '../../secrets/voter-requests.ts'
import type { RoleCaller, RoleRequestHandler } from './role-requests.ts'

export interface RoleSecretsNeeds {
  readonly self: { readonly id: string }
  readonly control: () => SecretAccess & Pick<Control, 'appliedIndex'>
  readonly readSecret: (request: SecretReadRequest) => Promise<SecretRead>
  readonly writeSecret: (request: SecretWriteRequest) => Promise<{ readonly index: number }>
}

/** What a role was last told. The value is null if it could not be read. */
interface Told { readonly index: number, readonly value: string | null }

export class RoleSecrets {
  readonly #needs: RoleSecretsNeeds
  readonly #told = new Map<string, Map<string, Told>>()

  constructor (needs: RoleSecretsNeeds) { this.#needs = needs }

  readonly handlers: Readonly<Record<string, RoleRequestHandler>> = {
    secret: async ({ role: { id: role } }, input) => {
      const { name } = Object(input) as { readonly name?: unknown }
      return { value: await this.#read(role, String(name)) }
    },
    'secret-write': async (caller, input) => await this.#write(caller, readWrite(input))
  }

  async #write (
    { role: { id: role }, fence, author, reason }: RoleCaller, { name, value, roles: readers }: Write
  ): Promise<void> {
    const index = this.#needs.control().appliedIndex
    const written = await this.#needs.writeSecret({ role, fence, name, value, readers, index, author, reason })
    // The role knows what it wrote, so that is no change.
    const told = this.#told.get(role)
    if (told?.has(name) === true) told.set(name, { index: value === null ? 0 : written.index, value })
  }

  async #read (role: string, name: string): Promise<string> {
    const { secrets, appliedIndex } = this.#needs.control()
    const told = this.#told.get(role) ?? new Map<string, Told>()
    this.#told.set(role, told)
    const secret = secrets.get(name)
    const before = told.get(name)
    if (before?.value != null && secret?.changedIndex === before.index && this.#readable(role)(name))
      return before.value
    if (before === undefined && told.size >= LIMITS.secretsMax)
      throw new HivemindError(errorFromCode('HIVE_BUSY', `role ${role} asked for ${told.size} secrets already`))
    told.set(name, { index: secret?.changedIndex ?? 0, value: null })
    const { value, index } = await this.#needs.readSecret({ role, name, index: appliedIndex })
    told.set(name, { index, value })
    return value
  }

  #readable (role: string): (name: string) => boolean {
    return readableBy(this.#needs.control(), { role, node: this.#needs.self.id })
  }

  /** Whether a secret that the role asked for has changed since, or has left with a resource; true once for each. */
  takeChanged (role: string): boolean {
    const told = this.#told.get(role)
    if (told === undefined) return false
    const { secrets, appliedIndex } = this.#needs.control()
    const isReadable = this.#readable(role)
    const changed = [...told].filter(([name, { index, value }]) => appliedIndex >= index &&
      ((secrets.get(name)?.changedIndex ?? 0) !== index || (value !== null && !isReadable(name))))
    for (const [name] of changed) told.delete(name) // The role asks again, if it still needs it.
    return changed.length > 0
  }

  /**
   * Secrets that the role asked for, and that do not exist or are not for it. Not those that go by placement: their
   * resource may just have left, and no admin could give them to the role.
   */
  missing (role: string): string[] {
    const isReadable = this.#readable(role)
    return [...this.#told.get(role)?.keys() ?? []]
      .filter(name => !isReadable(name) && placingFields(this.#needs.control(), name).length === 0)
  }

  forget (role: string): void { this.#told.delete(role) }
}

interface Write { readonly name: string, readonly value: string | null, readonly roles: readonly string[] }

/** Characters of a value in base64. */
const VALUE_MAX = Math.ceil(LIMITS.secretBytesMax / 3) * 4

/** @throws {HivemindError} HIVE_ROLE_PROTOCOL */
function readWrite (input: unknown): Write {
  const { name, value, roles } = Object(input) as Partial<Record<keyof Write, unknown>>
  const isValue = value === null ||
    (typeof value === 'string' && value.length <= VALUE_MAX && /^[A-Za-z0-9+/]*={0,2}$/.test(value))
  const areRoles = Array.isArray(roles) && roles.length <= LIMITS.roleWordsMax &&
    roles.every(role => NAMES.role.pattern.test(String(role)))
  if (isValue && areRoles && NAMES.secret.pattern.test(String(name))) return { name: String(name), value, roles }
  const message = `the secret "${String(name).slice(0, 80)}" was not written: it must have at most ` +
    `${LIMITS.secretBytesMax} bytes, and its name ${NAMES.secret.expected}`
  throw new HivemindError(errorFromCode('HIVE_ROLE_PROTOCOL', message))
}
