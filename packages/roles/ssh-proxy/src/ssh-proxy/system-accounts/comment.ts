/** The comment by which the role recognises its own entries in /etc/passwd and /etc/pam.d. */
import { resolve } from 'node:path'
import { unescape as decode } from 'node:querystring'

/** The comment of our accounts names the directory of the role, so that several agents of a computer have their own. */
export const ownerComment = (): string => `hivemind ssh-proxy ${encodeURI(resolve('.')).replaceAll(':', '%3A')}`

/** @returns the directory that a line with such a comment names; null for another line */
export function directoryOf(line: string): string | null {
  const [, encoded] = /hivemind ssh-proxy (\S+)$/.exec(line) ?? []
  return encoded === undefined ? null : decode(encoded)
}
