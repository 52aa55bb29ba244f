/** Asks the CA when it wants a certificate to be renewed (ARI, RFC 9773), which `acme-client` cannot do. */

import { retryAfterMs } from '@hivemind/system/outside'
import * as z from 'zod'
import type { Config } from '../config.ts'
import type { RenewalWindow } from '../timing.ts'
import { loaded, openHttp } from './authority.ts'

const directory = z.object({ renewalInfo: z.url({ protocol: /^https$/ }) })
const time = z.iso.datetime({ offset: true }).transform(text => Date.parse(text))
const renewalInfo = z.object({
  suggestedWindow: z.object({ start: time, end: time }).refine(({ start, end }) => start < end),
  explanationURL: z.url().max(512).optional().catch(undefined)
})

export interface Suggestion {
  readonly window: RenewalWindow
  /** Address of a page that says why; empty for none. */
  readonly explanation: string
  /** When to ask again; 0 if the CA does not say. */
  readonly waitMs: number
}

/** @returns null for a CA without ARI @throws {AuthorityError} */
export async function renewalInfoUrl(config: Config, signal: AbortSignal): Promise<string | null> {
  const { data } = await (await openHttp(config, signal)).get<unknown>(config.directory, { signal })
  return directory.safeParse(data).data?.renewalInfo.replace(/\/$/, '') ?? null
}

/** @throws {AuthorityError} if the CA refuses; a plain error for an answer that makes no sense */
export async function askRenewalInfo(url: string, signal: AbortSignal): Promise<Suggestion> {
  const {
    default: { axios }
  } = await loaded // `renewalInfoUrl` has set it up.
  const { data, headers } = await axios.get<unknown>(url, { signal, maxContentLength: 65_536 })
  const read = renewalInfo.safeParse(data).data
  if (read === undefined) throw new Error('its answer has no valid "suggestedWindow"')
  return {
    window: read.suggestedWindow,
    explanation: read.explanationURL ?? '',
    waitMs: retryAfterMs(headers['retry-after']) ?? 0
  }
}

interface Element {
  readonly tag: number
  readonly content: Buffer
}

/** Tags of DER in a certificate (RFC 5280 4.1, 4.2.1.1). */
const TAG = { serial: 0x02, extensions: 0xa3, keyIdentifier: 0x80 } as const
/** 2.5.29.35 */
const AUTHORITY_KEY = Buffer.from([0x55, 0x1d, 0x23])

/**
 * The identifier by which a CA knows a certificate (RFC 9773 4.1). It is read from the DER, because Node does not
 * expose the authority key identifier.
 *
 * @returns null for a certificate that does not name the key of its issuer
 */
export function certificateId(der: Buffer): string | null {
  const [certificate] = elementsIn({ content: der })
  const fields = elementsIn(elementsIn(certificate)[0])
  const serial = fields.find(({ tag }) => tag === TAG.serial)
  const [extensions] = elementsIn(fields.find(({ tag }) => tag === TAG.extensions))
  const extension = elementsIn(extensions)
    .map(elementsIn)
    .find(([id]) => id?.content.equals(AUTHORITY_KEY))
  const key = elementsIn(elementsIn(extension?.at(-1))[0]).find(({ tag }) => tag === TAG.keyIdentifier)
  if (serial === undefined || key === undefined) return null
  return `${key.content.toString('base64url')}.${serial.content.toString('base64url')}`
}

/** The children of a DER element, up to the first one that is damaged (X.690 8.1). */
function elementsIn(parent: Pick<Element, 'content'> | undefined): readonly Element[] {
  const bytes = parent?.content ?? Buffer.alloc(0)
  const elements: Element[] = []
  for (let at = 0; at + 2 <= bytes.length;) {
    const first = bytes.readUInt8(at + 1)
    const lengthBytes = first > 0x80 ? first - 0x80 : 0
    const start = at + 2 + lengthBytes
    if (lengthBytes > 3 || start > bytes.length) break
    const end = start + (lengthBytes === 0 ? first : bytes.readUIntBE(at + 2, lengthBytes))
    if (end > bytes.length) break
    elements.push({ tag: bytes.readUInt8(at), content: bytes.subarray(start, end) })
    at = end
  }
  return elements
}
