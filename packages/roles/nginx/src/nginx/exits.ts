/**
 * Keeps requests out of the texts about an exit of nginx. The agent adds the program's last line of output to them,
 * which is usually about a request. Visitors choose parts of such a line, and with `%0A` in a path even all of it.
 */
import type { ProcessControl } from '@hivemind/role'
import { quoteError } from '@hivemind/system'
import { hasWorkers } from './workers.ts'

const OUTPUT = '; its last output: '
const LOG_PREFIX = /^(nginx: |[\d/]+ [\d:]+ )\[\w+\] (\d+#\d+: )?/
const OF_REQUEST = /^[\d/]+ [\d:]+ \[(?!emerg)|, client: /

/** A line of nginx without its time, level and process, which would make each repetition look new. */
export const quoteLine = (line: string): string => quoteError(line.replace(LOG_PREFIX, ''))

/**
 * nginx exits with an error code only when it cannot start, and says why at the end. That line is kept, unless the
 * workers of an earlier master may have written after it. Those may have ended since, so the line's form counts too.
 */
export function withoutRequests(text: string, mayOthersWrite = hasWorkers): string {
  const at = text.indexOf(OUTPUT)
  if (at < 0) return text
  const reason = text.slice(0, at).replace(/ \(\d+ in a row\)$/, '')
  const line = text.slice(at + OUTPUT.length)
  const isOwn = /exited with code [1-9]\d*$/.test(reason) && !OF_REQUEST.test(line) && !mayOthersWrite()
  return isOwn ? `${reason}: ${quoteLine(line)}` : reason
}

/** Start nginx unless it runs. @returns its pid */
export async function startProgram(program: ProcessControl): Promise<number | null> {
  try {
    return (await program.start()).pid
  } catch (error) {
    if (error instanceof Error && error.message.includes(OUTPUT)) error.message = withoutRequests(error.message)
    throw error
  }
}
