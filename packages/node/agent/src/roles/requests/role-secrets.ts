/**
 * Secrets of the roles of this node: reads them from a voter, keeps them in memory while they are valid, notices when
 * one has changed, and writes those that a role makes itself.
 */
import { HivemindError, LIMITS, NAMES } from '@hivemind/base'
import { type Control, errorFromCode, placingFields, readableBy, type SecretAccess } from '@hivemind/control'
import type { RequestInput } from '@hivemind/role/protocol'
import type { NodeServices } from '../process/node-services.ts'
import type { RequestHandlers, RoleCaller, UncheckedInput } from './role-requests.ts'

interface RoleSecretsOptions extends Pick<NodeServices, 'readSecret' | 'writeSecret'> {
  readonly self: { readonly id: string }
  readonly control: () => SecretAccess & Pick<Control, 'appliedIndex'>
}

/** The version of a secret that a role last read. The value is null if the read failed. */
interface CachedSecret {
  readonly index: number
  readonly value: string | null
}

export class RoleSecrets {
  readonly #options: RoleSecretsOptions
  readonly #cached = new Map<string, Map<string, CachedSecret>>()

  constructor(options: RoleSecretsOptions) {
    this.#options = options
  }

  readonly handlers: RequestHandlers<'secret' | 'secret-write'> = {
    secret: async ({ role: { id: role } }, input) => {
      const { name } = Object(input) as UncheckedInput<'secret'>
      return { value: await this.#read(role, String(name)) }
    },
    'secret-write': async (caller, input) => await this.#write(caller, readWrite(input))
  }

  async #write(
    { role: { id: role }, fence, author, reason }: RoleCaller,
    { name, value, roles: readers }: Write
  ): Promise<void> {
    const index = this.#options.control().appliedIndex
    const written = await this.#options.writeSecret({ role, fence, name, value, readers, index, author, reason })
    // The role knows what it wrote, so that is no change.
    const cached = this.#cached.get(role)
    if (cached?.has(name) === true) cached.set(name, { index: value === null ? 0 : written.index, value })
  }

  async #read(role: string, name: string): Promise<string> {
    const { secrets, appliedIndex } = this.#options.control()
    const cached = this.#cached.getOrInsertComputed(role, () => new Map<string, CachedSecret>())
    const secret = secrets.get(name)
    const before = cached.get(name)
    if (before?.value != null && secret?.changedIndex === before.index && this.#readable(role)(name))
      return before.value
    if (before === undefined && cached.size >= LIMITS.secretsMax)
      throw new HivemindError(errorFromCode('HIVE_BUSY', `role ${role} has already requested ${cached.size} secrets`))
    cached.set(name, { index: secret?.changedIndex ?? 0, value: null })
    const { value, index } = await this.#options.readSecret({ role, name, index: appliedIndex })
    cached.set(name, { index, value })
    return value
  }

  #readable(role: string): (name: string) => boolean {
    return readableBy(this.#options.control(), { role, node: this.#options.self.id })
  }

  /** Whether a secret that the role asked for has changed since, or has left with a resource; true once for each. */
  takeChanged(role: string): boolean {
    const cached = this.#cached.get(role)
    if (cached === undefined) return false
    const { secrets, appliedIndex } = this.#options.control()
    const isReadable = this.#readable(role)
    const changed = [...cached].filter(
      ([name, { index, value }]) =>
        appliedIndex >= index &&
        ((secrets.get(name)?.changedIndex ?? 0) !== index || (value !== null && !isReadable(name)))
    )
    for (const [name] of changed) cached.delete(name) // The role asks again, if it still needs it.
    return changed.length > 0
  }

  /**
   * Secrets that the role asked for, and that do not exist or are not for it. Secrets that a node may read because a
   * resource is placed on it are left out: the resource may just have moved, and no admin could grant them.
   */
  missing(role: string): string[] {
    const isReadable = this.#readable(role)
    return [...(this.#cached.get(role)?.keys() ?? [])].filter(
      name => !isReadable(name) && placingFields(this.#options.control(), name).length === 0
    )
  }

  forget(role: string): void {
    this.#cached.delete(role)
  }
}

type Write = RequestInput<'secret-write'>

/** Characters of a value in base64. */
const VALUE_MAX = Math.ceil(LIMITS.secretBytesMax / 3) * 4

/** @throws {HivemindError} HIVE_ROLE_PROTOCOL */
function readWrite(input: unknown): Write {
  const { name, value, roles } = Object(input) as UncheckedInput<'secret-write'>
  const isValue =
    value === null || (typeof value === 'string' && value.length <= VALUE_MAX && /^[A-Za-z0-9+/]*={0,2}$/.test(value))
  const areRoles =
    Array.isArray(roles) &&
    roles.length <= LIMITS.roleWordsMax &&
    roles.every(role => NAMES.role.pattern.test(String(role)))
  if (isValue && areRoles && NAMES.secret.pattern.test(String(name))) return { name: String(name), value, roles }
  const message =
    `the secret "${String(name).slice(0, 80)}" was not written: it must have at most ` +
    `${LIMITS.secretBytesMax} bytes, and its name ${NAMES.secret.expected}`
  throw new HivemindError(errorFromCode('HIVE_ROLE_PROTOCOL', message))
}
