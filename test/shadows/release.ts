/** A release is one of the two applications with a small patch. */
import { readFileSync } from 'node:fs'

export const SOURCES = { shop: 'shop.py', tracker: 'tracker.rb' } as const

export interface Release {
  readonly application: keyof typeof SOURCES
  readonly name: string
  /** Each text must occur exactly once in the source. */
  readonly patch: ReadonlyArray<readonly [text: string, replacement: string]>
}

export const shop = (name: string, ...patch: Release['patch']): Release => ({ application: 'shop', name, patch })
export const tracker = (name: string, ...patch: Release['patch']): Release => ({ application: 'tracker', name, patch })

/** @throws if the patch does not apply */
export function sourceOf({ application, name, patch }: Release): string {
  return patch.reduce(
    (source, [text, replacement]) => {
      const parts = source.split(text)
      if (parts.length !== 2) throw new Error(`${name}: expected "${text}" once, found it ${parts.length - 1} times`)
      return parts.join(replacement)
    },
    readFileSync(new URL(`applications/${SOURCES[application]}`, import.meta.url), 'utf8')
  )
}
