/**
 * Adds to `hivemind why` the errors that a failed job, or the services behind a failing route, have logged. A wrong
 * password or a database without free connections looks healthy from outside, so only the logs have the cause. They are
 * read with the rights of the caller.
 */
import type { Cause } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import type { WhyExtension } from '@hivemind/command/clients'
import { APPLICATION_TAG, type LogLine } from '@hivemind/contracts'
import { logTime } from '@hivemind/system'
import { findSources, type Query } from '../cluster/log-sources.ts'

const RECENT_MS = 300_000
const LINES_PER_REPLICA = 200
const SERVICES_MAX = 3
const TEXT_MAX = 300

/** As in `OperationalError:`, `FATAL:`, `[error]` and `level=error`, but not in a path such as `/error.html`. */
const ERROR =
  /(Error|Exception):|\b(ERROR|FATAL|CRITICAL|PANIC)\b|(\[|level"?[=:] ?"?)(error|fatal|crit)|\b(error|fatal|panic):/

export const why: WhyExtension = {
  async loggedErrors (context, { causes = [] }) {
    try {
      const selection = await select(context, causes)
      return selection && lastErrors(await readLines(context, selection))
    } catch (error) {
      if (error instanceof HivemindError) return [] // A viewer may read no logs, for example.
      throw error
    }
  }
}

/** The last error of each service, the newest first. Pure. */
export function lastErrors (lines: readonly LogLine[]): readonly LogLine[] {
  const errors = lines.filter(({ text }) => ERROR.test(text)).sort((one, other) => one.time < other.time ? 1 : -1)
  return [...Map.groupBy(errors, ({ service }) => service).values()].flatMap(own => own.slice(0, 1))
    .slice(0, SERVICES_MAX).map(line => ({ ...line, text: line.text.trim().slice(0, TEXT_MAX).toWellFormed() }))
}

type Selection = Pick<Query, 'app' | 'services' | 'since' | 'former'>

const timeAt = (ms: number): string => logTime(new Date(ms).toISOString())

/** Logs are read only if the cluster knows nothing deeper than that requests or a job fail. */
async function select (context: Context, [first, ...others]: readonly Cause[]): Promise<Selection | undefined> {
  if (first === undefined || others.some(({ type, severity }) => severity === 'critical' && type !== first.type))
    return undefined
  if (first.type === 'job-failed') {
    const [, app = '', service = ''] = first.object.split('/')
    const endMs = new Date(first.since ?? Date.now()).getTime()
    return { app, services: [service], since: timeAt(endMs - RECENT_MS), former: true }
  }
  if (first.type !== 'server-errors') return undefined
  const { item: { tags } } = await (await context.client()).call('resource-show', { params: { name: first.object } })
  const app = tags[APPLICATION_TAG]
  return app === undefined ? undefined : { app, services: [], since: timeAt(Date.now() - RECENT_MS), former: false }
}

/** Leaves out the logs of a node that does not answer. */
async function readLines (context: Context, selection: Selection): Promise<readonly LogLine[]> {
  const lines: LogLine[] = []
  const query = { ...selection, tail: LINES_PER_REPLICA, follow: false }
  const sources = await findSources(context, query)
  const signal = AbortSignal.any([context.io.stop, AbortSignal.timeout(context.globals.timeout)])
  await Promise.allSettled(sources.map(async source => {
    for await (const row of source.read(query, signal)) if ('text' in row) lines.push(row)
  }))
  return lines
}
