/**
 * The *private part* of a service is its environment and its secrets, which are stored together as one secret of the
 * cluster. The name of that secret is random, so it tells nothing about the values.
 */
import { randomBytes } from 'node:crypto'
import { DEPLOYER, type PrivatePart, privatePart } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { inBatches } from '../batches.ts'
import type { PrivateParts } from '../releases/draft.ts'

/** An empty private part is not stored. */
const EMPTY: PrivatePart = { environment: {}, secrets: {} }
/** After these errors the secret counts as changed, so that applying the file again repairs it. */
const LOST = ['HIVE_SECRET_UNKNOWN', 'HIVE_SECRET_LOCKED', 'HIVE_SECRET_DENIED']

export async function readPrivateParts (
  { secret }: Pick<Context<unknown>, 'secret'>, services: ReadonlyArray<{ readonly secret: string }>
): Promise<PrivateParts> {
  const parts = new Map([['', EMPTY]])
  await inBatches([...new Set(services.map(one => one.secret))].filter(name => name !== ''), async name => {
    const text = await secret(name).catch((error: { readonly code?: string }) => {
      if (!LOST.includes(error.code ?? '')) throw error
      return ''
    })
    const part = parse(text)
    if (part !== undefined) parts.set(name, part)
  })
  return parts
}

/** The error of `JSON.parse` is dropped, because it would quote the secret. */
function parse (text: string): PrivatePart | undefined {
  try { return privatePart.parse(JSON.parse(text)) } catch { return undefined }
}

const sorted = (values: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(values).sort(([one], [other]) => one < other ? -1 : 1))
const textOf = ({ environment, secrets }: PrivatePart): string =>
  JSON.stringify({ environment: sorted(environment), secrets: sorted(secrets) })

/** Gives equal parts the same secret: most releases change an image, and not its environment. */
export class SecretNames {
  readonly #byText: Map<string, string>
  /** The texts of the secrets that have yet to be written, by name. */
  readonly added = new Map<string, string>()

  constructor (known: PrivateParts) { this.#byText = new Map([...known].map(([name, part]) => [textOf(part), name])) }

  of (part: PrivatePart): { readonly secret: string, readonly secretBytes: number } {
    const text = textOf(part)
    let secret = this.#byText.get(text)
    if (secret === undefined) {
      secret = `${DEPLOYER}.${randomBytes(16).toString('hex')}`
      this.#byText.set(text, secret)
      this.added.set(secret, text)
    }
    return { secret, secretBytes: secret === '' ? 0 : Buffer.byteLength(text) }
  }
}
