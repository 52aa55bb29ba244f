/** Builds the `context` for one call of a role's code, from the runner's host and the role's fence. */

import { HivemindError } from '@hivemind/base'
import { makeAppends } from '../context/appends.ts'
import type { Context } from '../context/context.ts'
import { makeMembership } from '../context/membership.ts'
import { factProblem, makeBroadcast, observationProblem, serveRequest } from '../context/publishing.ts'
import {
  makeAddresses,
  makeClusterBackup,
  makeEventHistory,
  makeRefresh,
  makeSilence,
  PROBLEMS_REQUEST
} from '../context/queries.ts'
import type { SendRequest } from '../context/requests.ts'
import { makeResources } from '../context/resources.ts'
import { makeSecretReader, makeSecretWriter } from '../context/secrets.ts'
import { withKinds } from '../context/typed-resources.ts'
import { makePropose, makeProposeAll, untilAborted } from '../context/writes.ts'
import type { Role } from '../definition/definition.ts'
import { errorOf } from '../errors.ts'
import { describeIssue } from '../manifest/manifest.ts'
import { SERVICES } from '../state/services.ts'
import type { RunnerHost, RunnerInput } from './host.ts'
import { controlProgram } from './program-control.ts'

/** Half a lease. After each renewal, at least this much of the lease is left. */
const CONFIRM_MS_MAX = 1_500

/** What the runner provides for one call of the role's code. */
export interface Call {
  readonly input: RunnerInput
  /** The fence under which the call writes now. */
  readonly fence: () => number
  readonly signal: AbortSignal
  readonly views: Pick<Context<unknown>, 'view' | 'before' | 'stale'>
  readonly again: (atMs: number) => void
  /** The cause of its writes, unless they name another one. */
  readonly cause?: string
  /** Takes signs of progress, which only `reconcile` and consumers owe. */
  readonly progress?: () => void
}

export function makeContext(role: Role, host: RunnerHost, call: Call): Context<unknown> {
  const {
    input: { index, degraded },
    fence,
    signal,
    views,
    again,
    cause = '',
    progress = () => {}
  } = call
  const { self, cluster, config, lease, emit } = host
  const propose = makePropose((fact, cause, reason) => host.propose(fact, fence(), cause, { reason }), signal, cause)
  const request: SendRequest = async (name, input) => await host.request(name, input, fence())
  const resources = makeResources(propose, async query => await request('resource', query))
  const proposeAll = makeProposeAll(request, signal, cause)
  const context: Context<unknown> = {
    self,
    cluster,
    config,
    index,
    degraded,
    signal,
    propose,
    progress,
    get fence() {
      return fence()
    },
    proposeAll,
    ...makeAppends(role.manifest, async (...writes) => await untilAborted(proposeAll(...writes), signal), request),
    refresh: makeRefresh(request, signal),
    silentMs: makeSilence(request, signal),
    ...makeSecretReader(role.manifest, request),
    ...makeSecretWriter(role.manifest, signal, request),
    get view() {
      return views.view
    },
    get before() {
      return views.before
    },
    get stale() {
      return views.stale
    },
    get behind() {
      return host.age?.().behind ?? false
    },
    get ageMs() {
      return host.age?.().ms ?? 0
    },
    resources: withKinds(resources, role.typedKinds),
    history: makeEventHistory(role.manifest, request),
    addresses: makeAddresses(request),
    problems: async () => await request(PROBLEMS_REQUEST, null),
    backup: makeClusterBackup(request),
    membership: makeMembership(role.manifest, signal, request),
    broadcast: makeBroadcast(role.manifest.name, role.broadcasts ?? [], signal, request),
    log: (level, message, fields = {}) => emit({ type: 'log', level, message, fields }),
    report(text) {
      progress()
      if (!signal.aborted) emit({ type: 'report', text: text.slice(0, 256) })
    },
    confirm: async (ms = 0) => await confirmLease(lease, ms, signal),
    again(at) {
      const atMs = Number(at)
      if (Number.isNaN(atMs)) throw new RangeError(`again(${String(at)}): expected a Date, or milliseconds since 1970`)
      if (!signal.aborted) again(atMs)
    },
    process: process =>
      controlProgram(role, process, context, {
        request: async input => await request('process', input),
        restarted: () => {
          if (!signal.aborted) again(Date.now())
        }
      }),
    ...makePublishing(role, host, fence, signal)
  }
  return context
}

async function confirmLease(lease: RunnerHost['lease'], ms: number, signal: AbortSignal): Promise<void> {
  if (!(ms >= 0 && ms <= CONFIRM_MS_MAX)) throw new RangeError(`confirm(${ms}): expected 0 to ${CONFIRM_MS_MAX} ms`)
  await lease.waitFor(ms, signal)
  signal.throwIfAborted()
}

/** After a role was revoked nothing is published: its facts were withdrawn already. */
function makePublishing(
  { manifest: { publishes, feedKiB, observes, name } }: Role,
  { publish, observe, request }: RunnerHost,
  fence: Call['fence'],
  signal: AbortSignal
): Pick<Context<unknown>, 'publish' | 'observe' | 'serve'> {
  const check = (problem: string | null): void => {
    if (problem !== null) throw new HivemindError(errorOf('HIVE_ROLE_FACTS', problem))
  }
  const topicProblem = (topic: string): string | null =>
    publishes.includes(topic) ? null : `${name} does not declare topic ${topic} in "publishes"`
  return {
    publish(topic, facts) {
      if (signal.aborted) return
      check(topicProblem(topic) ?? factProblem(facts, feedKiB?.[topic]))
      publish(topic, facts)
    },
    observe(seen) {
      if (signal.aborted) return
      check(observes.length > 0 ? observationProblem(seen) : `${name} declares no kinds in "observes"`)
      observe(seen)
    },
    async serve(service, instance) {
      signal.throwIfAborted()
      const { data, error } = serveRequest.safeParse({ service, instance })
      check(topicProblem(SERVICES) ?? (error === undefined ? null : `service ${service}: ${describeIssue(error)}`))
      if (data !== undefined) await request('serve', data, fence())
    }
  }
}
