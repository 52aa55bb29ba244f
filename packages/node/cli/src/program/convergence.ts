/** The end of every command that has changed something: it waits for the effect, and names what did not follow. */

import type { LaggingNode } from '@hivemind/api'
import { API_TIMES } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { warningOf } from '../warning-types.ts'

const SHOWN_MAX = 5
/** A command may have revoked its own token, and a producer may not ask. */
const CANNOT_WAIT: ReadonlySet<string> = new Set(['HIVE_API_UNAUTHENTICATED', 'HIVE_API_FORBIDDEN'])

const CAUSES: Readonly<Record<LaggingNode['cause'], string>> = {
  silent: 'does not answer',
  log: 'is behind the log',
  services: 'does not have the latest services of other nodes yet',
  starting: 'does not run yet',
  working: 'is still at work',
  failing: 'fails'
}

const lagText = ({ node, role, cause }: LaggingNode): string =>
  role === undefined
    ? `${node} has not applied the change yet: its agent ${CAUSES[cause]}. See: hivemind node show ${node}`
    : `${node} has not applied the change yet: its role ${role} ${CAUSES[cause]}. See: hivemind role doctor ${role}`

/** The change itself is stored, so nothing here changes the command's exit code. */
export async function awaitConvergence({ client, io, progress }: Context, changedAtMs: number): Promise<void> {
  function warn(text: string): void {
    progress.clear()
    progress.warn(warningOf('node-lags', text))
  }
  try {
    const query = { sinceMs: Math.ceil(performance.now() - changedAtMs) }
    const options = { deadlineMs: API_TIMES.convergenceMs, signal: io.stop }
    const { items } = await (await client()).call('convergence-wait', { query }, options)
    for (const lagging of items.slice(0, SHOWN_MAX)) warn(lagText(lagging))
    if (items.length > SHOWN_MAX)
      warn(`${items.length - SHOWN_MAX} more nodes or roles have not applied the change yet`)
  } catch (error) {
    if (io.stop.aborted) return
    if (!(error instanceof HivemindError)) throw error
    if (!CANNOT_WAIT.has(error.code)) warn(`it is unknown whether all nodes have applied the change: ${error.message}`)
  }
}
