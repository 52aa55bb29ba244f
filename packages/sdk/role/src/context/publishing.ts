/** What a role tells others about its node: facts on topics, observed state of resources, and services. */
import { HivemindError } from '@hivemind/base'
import type { Role } from '../definition/definition.ts'
import { describeIssue } from '../definition/manifest.ts'
import { errorOf } from '../errors.ts'
import type { RunnerNeeds } from '../runner/runner-needs.ts'
import { SERVICES } from '../state/services.ts'
import type { Context } from './context.ts'
import { factProblem, observationProblem } from './fact-limits.ts'
import { serveRequest } from './serve.ts'

/** After a role was revoked nothing is published: its facts were withdrawn already. */
export function makePublishing (
  { manifest: { publishes, feedKiB, observes, name } }: Role, { publish, observe, request }: RunnerNeeds, fence: number,
  signal: AbortSignal
): Pick<Context<unknown>, 'publish' | 'observe' | 'serve'> {
  const check = (problem: string | null): void => {
    if (problem !== null) throw new HivemindError(errorOf('HIVE_ROLE_FACTS', problem))
  }
  const topicProblem = (topic: string): string | null =>
    publishes.includes(topic) ? null : `${name} does not declare topic ${topic} in "publishes"`
  return {
    publish (topic, facts) {
      if (signal.aborted) return
      check(topicProblem(topic) ?? factProblem(facts, feedKiB?.[topic]))
      publish(topic, facts)
    },
    observe (seen) {
      if (signal.aborted) return
      check(observes.length > 0 ? observationProblem(seen) : `${name} declares no kinds in "observes"`)
      observe(seen)
    },
    async serve (service, instance) {
      signal.throwIfAborted()
      const { data, error } = serveRequest.safeParse({ service, instance })
      check(topicProblem(SERVICES) ?? (error === undefined ? null : `service ${service}: ${describeIssue(error)}`))
      await request('serve', data, fence)
    }
  }
}
