/**
 * Finds unique keys in all spellings, so that `mac-02:42:0A:00:00:01` and `mac-02:42:0a:00:00:01` have one holder.
 *
 * Pure. Replicas of all releases apply an entry alike, so its keys are compared letter by letter there. Therefore the
 * usual spelling is written into new entries (new-keys.ts), and keys of earlier ones are found by an index.
 */
import { usualKey } from '@hivemind/base'
import type { Control, KeyClaim } from '../state.ts'

type Spellings = Pick<Control, 'spellings'>

/** Remember a claimed key that has another spelling than the usual one. */
export function addSpelling({ spellings }: Spellings, key: string): void {
  const usual = usualKey(key)
  if (usual === key) return
  const there = spellings.get(usual)
  if (there === undefined) spellings.set(usual, new Set([key]))
  else there.add(key)
}

export function removeSpelling({ spellings }: Spellings, key: string): void {
  const usual = usualKey(key)
  const there = spellings.get(usual)
  there?.delete(key)
  if (there?.size === 0) spellings.delete(usual)
}

type Keys = Pick<Control, 'keys' | 'spellings'>

/** The claims of a key in all spellings, first the one that was given. */
export function claimsOf({ keys, spellings }: Keys, key: string): readonly KeyClaim[] {
  const usual = usualKey(key)
  return [...new Set([key, usual, ...(spellings.get(usual) ?? [])])].flatMap(one => keys.get(one) ?? [])
}
