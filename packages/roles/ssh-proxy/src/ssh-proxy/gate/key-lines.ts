/** Reads the lines that `sshd/files.ts` writes for keys: options, type, key, user, and a remark. Pure. */
import { createHash } from 'node:crypto'
import { parseTarget, type Target } from './targets.ts'

/** What a line of authorized_keys permits. */
export interface Grant {
  readonly user: string
  readonly targets: readonly Target[]
  /** Where the key may be used from; null for anywhere. */
  readonly from: string | null
}

/** Lines by the fingerprint of their key. */
export type Lines = ReadonlyMap<string, string>

/** @param before - the lines that were read last, since most stay as they are */
export function readLines(text: string, before: Lines): Lines {
  const keys = new Map([...before].map(([key, line]) => [line, key]))
  const lines = text.split('\n').filter(line => line !== '')
  return new Map(lines.map(line => [keys.get(line) ?? fingerprintOf(line.split(' ')[2] ?? ''), line]))
}

export function fingerprintOf(blob: string): string {
  const digest = createHash('sha256').update(Buffer.from(blob, 'base64')).digest('base64')
  return `SHA256:${digest.replace(/=+$/, '')}`
}

/** The remark has the targets if the options cannot express them. */
export function grantOf(line: string): Grant {
  const [options = '', , , user = '', remark = ''] = line.split(' ')
  const targets =
    remark === '' ? [...options.matchAll(/permitopen="([^"]+)"/g)].map(([, target = '']) => target) : remark.split(',')
  return { user, targets: targets.map(parseTarget), from: /from="([^"]+)"/.exec(options)?.[1] ?? null }
}

/** Whether some line lets sshd connect to any host. */
export const hasPatterns = (text: string): boolean => text.includes('permitopen="*:')

/** @returns the remark about a key among the refused ones */
export const remarkOn = (key: string, refused: string): string | undefined =>
  readLines(refused, new Map()).get(key)?.split(' ').slice(4).join(' ')
