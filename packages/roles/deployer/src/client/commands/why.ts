/**
 * Adds to `hivemind why` the errors that the services behind a failing route have logged. A wrong password or a
 * database without free connections looks healthy from outside, so only the logs have the cause. They are read with the
 * rights of the caller.
 */
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import type { WhyExtension } from '@hivemind/command/clients'
import { APPLICATION_TAG, type LogLine } from '@hivemind/contracts'
import { logTime } from '@hivemind/system'
import { findSources } from '../cluster/log-sources.ts'

const RECENT_MS = 300_000
const LINES_PER_REPLICA = 200
const SERVICES_MAX = 3
const TEXT_MAX = 300

/** As in `OperationalError:`, `FATAL:`, `[error]` and `level=error`, but not in a path such as `/error.html`. */
const ERROR =
  /(Error|Exception):|\b(ERROR|FATAL|CRITICAL|PANIC)\b|(\[|level"?[=:] ?"?)(error|fatal|crit)|\b(error|fatal|panic):/

export const why: WhyExtension = {
  /** The logs are read only if the cluster knows nothing worse than that requests fail. */
  async loggedErrors (context, { causes: [first, ...others] = [] }) {
    const isExplained = others.some(({ type, severity }) => severity === 'critical' && type !== first?.type)
    return first?.type !== 'server-errors' || isExplained ? undefined : await readErrors(context, first.object)
  }
}

/** The last error of each service, the newest first. Pure. */
export function lastErrors (lines: readonly LogLine[]): readonly LogLine[] {
  const errors = lines.filter(({ text }) => ERROR.test(text)).sort((one, other) => one.time < other.time ? 1 : -1)
  return [...Map.groupBy(errors, ({ service }) => service).values()].flatMap(own => own.slice(0, 1))
    .slice(0, SERVICES_MAX).map(line => ({ ...line, text: line.text.trim().slice(0, TEXT_MAX).toWellFormed() }))
}

/** Leaves out the logs that cannot be read, as for a viewer or on a dead node. @param route - as `route/NAME` */
async function readErrors (context: Context, route: string): Promise<readonly LogLine[]> {
  const lines: LogLine[] = []
  try {
    const { item: { tags } } = await (await context.client()).call('resource-show', { params: { name: route } })
    const app = tags[APPLICATION_TAG]
    if (app === undefined) return []
    const since = logTime(new Date(Date.now() - RECENT_MS).toISOString())
    const query = { app, services: [], since, tail: LINES_PER_REPLICA, former: false, follow: false }
    const sources = await findSources(context, query)
    const signal = AbortSignal.any([context.io.stop, AbortSignal.timeout(context.globals.timeout)])
    await Promise.allSettled(sources.map(async source => {
      for await (const row of source.read(query, signal)) if ('text' in row) lines.push(row)
    }))
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
  }
  return lastErrors(lines)
}
