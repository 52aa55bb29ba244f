/**
 * The *private part* of a service is its environment, its secrets and the programs that have variables. They are stored
 * together as one secret of the cluster.
 */
import { type PrivatePart, privatePart } from '@hivemind/contracts'
import { inBatches } from '../batches.ts'
import type { SecretUse } from '../kinds.ts'
import type { PrivateParts } from '../releases/draft.ts'
import { newSecret, readSecret, type SecretStore } from '../secrets.ts'

/** An empty private part is not stored. */
export const EMPTY_PART: PrivatePart = { environment: {}, secrets: {} }

export async function readPrivateParts(
  context: SecretStore,
  services: ReadonlyArray<{ readonly secret: string }>
): Promise<PrivateParts> {
  const parts = new Map([['', EMPTY_PART]])
  await inBatches(
    [...new Set(services.map(one => one.secret))].filter(name => name !== ''),
    async name => {
      const part = await readSecret(context, name, text => privatePart.parse(JSON.parse(text)))
      if (part !== undefined) parts.set(name, part)
    }
  )
  return parts
}

const sorted = (values: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(values).sort(([one], [other]) => (one < other ? -1 : 1)))
const textOf = ({ environment, secrets, programs }: PrivatePart): string =>
  JSON.stringify({ environment: sorted(environment), secrets: sorted(secrets), programs })

/** Gives equal parts the same secret: most releases change an image, and not its environment. */
export class SecretNames {
  readonly #byText: Map<string, string>
  /** The texts of the secrets that have yet to be written, by name. */
  readonly added = new Map<string, string>()

  constructor(known: PrivateParts) {
    this.#byText = new Map([...known].map(([name, part]) => [textOf(part), name]))
  }

  of(part: PrivatePart): SecretUse {
    const text = textOf(part)
    let secret = this.#byText.get(text)
    if (secret === undefined) {
      secret = newSecret(text).secret
      this.#byText.set(text, secret)
      this.added.set(secret, text)
    }
    return { secret, secretBytes: secret === '' ? 0 : Buffer.byteLength(text) }
  }
}
