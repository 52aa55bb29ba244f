/** The environment and the secrets of a service, as one secret. Its name is random, so it tells nothing about them. */
import { randomBytes } from 'node:crypto'
import { DEPLOYER, type PrivatePart, privatePart } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { inBatches } from './batches.ts'
import type { PrivateParts } from './plan/draft.ts'

/** It needs no secret. */
const EMPTY: PrivatePart = { environment: {}, secrets: {} }
/** Applying the file again repairs these. */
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

/** The error of `JSON.parse` would quote the text. */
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
  /** Texts by name, of those that do not exist yet. */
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
