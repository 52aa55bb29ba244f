/**
 * Adds to `hivemind why` the errors that a failing replica or job, or the services behind a failing route, have logged.
 * A wrong password looks healthy from outside, and an exit code tells nothing of damaged files, so only the logs have
 * the cause. They are read with the rights of the caller.
 */
import type { Cause, Resource } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import type { WhyExtension } from '@hivemind/command/clients'
import { APPLICATION_TAG, type LogLine, type ReplicaFields } from '@hivemind/contracts'
import { blamesProgram, decidingLines, LOG_LEAD_MS, suspectOf, withWaysBack } from '@hivemind/contracts/diagnosis'
import { logTime } from '@hivemind/system'
import { findSources, type Query } from '../cluster/log-sources.ts'
import { Details } from './problems.ts'

/** A job may log its error long before it ends. */
const JOB_LEAD_MS = 300_000
const LINES_PER_REPLICA = 200
const SERVICES_MAX = 3

export const why: WhyExtension = {
  async loggedErrors(context, { causes = [] }) {
    try {
      const selection = await select(context, causes)
      return selection && lastErrors(await readLines(context, selection), causes.slice(0, 1).some(blamesProgram))
    } catch (error) {
      if (error instanceof HivemindError) return [] // A viewer may read no logs, for example.
      throw error
    }
  },

  async advise(context, cause) {
    const suspect = suspectOf(cause)
    return suspect === undefined ? cause : withWaysBack(cause, await new Details(context).waysBack(suspect))
  }
}

/** The deciding line of each service, the newest first. Pure. */
export const lastErrors = (lines: readonly LogLine[], hasFailed: boolean): readonly LogLine[] =>
  [...Map.groupBy(decidingLines(lines, hasFailed), ({ service }) => service).values()]
    .flatMap(own => own.slice(0, 1))
    .slice(0, SERVICES_MAX)

type Selection = Pick<Query, 'app' | 'services' | 'since' | 'former'>

/** Logs are read only if the cluster knows nothing deeper than that a replica, a job or requests fail. */
async function select(context: Context, [first, ...others]: readonly Cause[]): Promise<Selection | undefined> {
  if (first === undefined) return undefined
  const { type, object, since, path } = first
  // A deployer may read no resource, so the path is tried first.
  const [, owner, part] = /^app\/([^/]+)(?:\/(.+))?$/.exec(path.at(-2) ?? '') ?? []
  const before = (ms: number): string => logTime(new Date(new Date(since ?? Date.now()).getTime() - ms).toISOString())
  const resource = async (): Promise<Resource> =>
    (await (await context.client()).call('resource-show', { params: { name: object } })).item
  if (type === 'guest-fails') {
    const replica =
      owner !== undefined && part !== undefined
        ? { application: owner, service: part }
        : ((await resource()).definition['replica'] as ReplicaFields | undefined)
    if (replica === undefined) return undefined
    return { app: replica.application, services: [replica.service], since: before(LOG_LEAD_MS), former: false }
  }
  if (others.some(other => other.severity === 'critical' && other.type !== type)) return undefined
  if (type === 'job-failed') {
    const [, app = '', service = ''] = object.split('/')
    return { app, services: [service], since: before(JOB_LEAD_MS), former: true }
  }
  const app = type === 'server-errors' ? (owner ?? (await resource()).tags[APPLICATION_TAG]) : undefined
  return app === undefined ? undefined : { app, services: [], since: before(LOG_LEAD_MS), former: false }
}

/** Leaves out the logs of a node that does not answer. */
async function readLines(context: Context, selection: Selection): Promise<readonly LogLine[]> {
  const lines: LogLine[] = []
  const query = { ...selection, tail: LINES_PER_REPLICA, follow: false }
  const sources = await findSources(context, query)
  const signal = AbortSignal.any([context.io.stop, AbortSignal.timeout(context.globals.timeout)])
  await Promise.allSettled(
    sources.map(async source => {
      for await (const row of source.read(query, signal)) if ('text' in row) lines.push(row)
    })
  )
  return lines
}
