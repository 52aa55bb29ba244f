/** The files of a debug bundle while it is collected, and what could not be collected. */
import { HivemindError } from '@hivemind/base'

export interface BundleFile { readonly path: string, readonly about: string, readonly content: Buffer }

/** `why` is an error code or a fixed text, since the message of an error may have any text in it. */
export interface MissingPart { readonly path: string, readonly why: string }

/** Of all files before compression. */
const BYTES_MAX = 64 * 1024 * 1024
const ITEMS_MAX = 10_000

export class BundleContents {
  readonly files: BundleFile[] = []
  readonly missing: MissingPart[] = []
  #bytes = 0

  /** Add text as it is, a list as NDJSON if the path says so, and everything else as JSON. */
  add (path: string, about: string, value: unknown): void {
    const isCut = Array.isArray(value) && value.length > ITEMS_MAX
    const content = Buffer.from(textOf(path, isCut ? value.slice(0, ITEMS_MAX) : value))
    if (this.#bytes + content.length > BYTES_MAX) return this.lack(path, 'the bundle has reached its size limit')
    if (isCut) this.lack(path, `it has the first ${ITEMS_MAX} of ${value.length} items`)
    this.#bytes += content.length
    this.files.push({ path, about, content })
  }

  lack (path: string, why: string): void { this.missing.push({ path, why }) }

  /** @returns null when it fails, which is noted */
  async attempt <Found> (path: string, find: () => Found | Promise<Found>): Promise<Found | null> {
    try {
      return await find()
    } catch (error) {
      const { code, name } = error as NodeJS.ErrnoException
      this.lack(path, error instanceof HivemindError ? error.code : code ?? name)
      return null
    }
  }

  async collect (path: string, about: string, find: () => unknown): Promise<void> {
    await this.attempt(path, async () => this.add(path, about, await find()))
  }
}

function textOf (path: string, value: unknown): string {
  if (typeof value === 'string') return value
  if (path.endsWith('.ndjson') && Array.isArray(value)) return value.map(item => `${JSON.stringify(item)}\n`).join('')
  return `${JSON.stringify(value, null, 2)}\n`
}
