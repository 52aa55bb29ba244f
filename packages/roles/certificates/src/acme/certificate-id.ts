/** The identifier by which a CA knows a certificate (RFC 9773 4.1). Node does not tell the authority key. Pure. */

interface Element { readonly tag: number, readonly content: Buffer }

/** Tags of DER in a certificate (RFC 5280 4.1, 4.2.1.1). */
const TAG = { serial: 0x02, extensions: 0xa3, keyIdentifier: 0x80 } as const
/** 2.5.29.35 */
const AUTHORITY_KEY = Buffer.from([0x55, 0x1d, 0x23])

/** @returns null for a certificate that does not name the key of its issuer */
export function certificateId (der: Buffer): string | null {
  const [certificate] = elementsIn({ content: der })
  const fields = elementsIn(elementsIn(certificate)[0])
  const serial = fields.find(({ tag }) => tag === TAG.serial)
  const [extensions] = elementsIn(fields.find(({ tag }) => tag === TAG.extensions))
  const extension = elementsIn(extensions).map(elementsIn).find(([id]) => id?.content.equals(AUTHORITY_KEY))
  const key = elementsIn(elementsIn(extension?.at(-1))[0]).find(({ tag }) => tag === TAG.keyIdentifier)
  if (serial === undefined || key === undefined) return null
  return `${key.content.toString('base64url')}.${serial.content.toString('base64url')}`
}

/** The elements in another one, up to the first that is damaged (X.690 8.1). */
function elementsIn (parent: Pick<Element, 'content'> | undefined): readonly Element[] {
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
