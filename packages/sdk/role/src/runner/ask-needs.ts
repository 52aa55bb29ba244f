/** What the context of an ask gets from the agent: less than usual in a dry run, and in place of a holder. */
import { HivemindError } from '@hivemind/base'
import { BATCH_REQUEST, type BatchAnswer, CHECK_REQUEST } from '../context/batch-writes.ts'
import { PROBLEMS_REQUEST } from '../context/cluster-problems.ts'
import { roleError } from '../context/context.ts'
import { EVENTS_REQUEST } from '../context/event-history.ts'
import { ADDRESSES_REQUEST } from '../context/own-addresses.ts'
import { REFRESH_REQUEST } from '../context/refresh.ts'
import type { ResourceQuery } from '../context/resources.ts'
import { SECRET_WRITE_REQUEST } from '../context/secret-writes.ts'
import { SECRET_REQUEST } from '../context/secrets.ts'
import { SILENCE_REQUEST } from '../context/silence.ts'
import type { Ask } from '../definition/asks.ts'
import { errorFrom } from '../errors.ts'
import type { AskTerms, Origin } from '../protocol.ts'
import type { LogPosition, ResourceRow, RoleFact } from '../state/state.ts'
import type { RunnerNeeds } from './runner-needs.ts'

/** Who sends a request to the role. */
export interface AskCaller extends AskTerms {
  /** Aborted when the caller does not wait any more. */
  readonly signal: AbortSignal
  /** Gets the position of each write that the ask makes. */
  readonly wrote?: (position: LogPosition) => void
}

const READS: ReadonlySet<string> =
  new Set([ADDRESSES_REQUEST, EVENTS_REQUEST, PROBLEMS_REQUEST, REFRESH_REQUEST, SECRET_REQUEST, SILENCE_REQUEST])
const SKIPPED: ReadonlySet<string> = new Set(['broadcast', SECRET_WRITE_REQUEST])

export const needsOfAsk = (needs: RunnerNeeds, caller: AskCaller): RunnerNeeds =>
  caller.standby === true ? standbyNeeds(needs) : caller.dryRun === true ? dryNeeds(needs) : writingNeeds(needs, caller)

/** All that is written with these names the author and the reason. */
export const writingNeeds = (
  needs: RunnerNeeds, { author, reason, wrote }: Origin & Pick<AskCaller, 'wrote'>
): RunnerNeeds => ({
  ...needs,
  async propose (fact, fence, cause, own) {
    const position = await needs.propose(fact, fence, cause, { author, reason: reason || own?.reason })
    wrote?.(position)
    return position
  },
  async request (name, input, fence) {
    const answer = await needs.request(name, input, fence, { author, reason })
    const last = name === BATCH_REQUEST ? (answer as BatchAnswer).findLast(result => 'index' in result) : undefined
    if (last !== undefined) wrote?.(last)
    return answer
  }
})

/** Tell the agent, for its audit log, that an ask begins. Nothing of the input is told unless the ask says what. */
export function auditAsk (
  { emit }: RunnerNeeds, name: string, { reads, audit }: Ask, input: never, { author, reason, dryRun }: AskCaller
): void {
  if (reads || audit === false || author === undefined || dryRun === true) return
  emit({ type: 'asked', ask: name, about: String(audit?.(input) ?? '').slice(0, 256), author, reason })
}

/** A dry run reads the resources that it has written. The log has none of them, so only the first write is checked. */
function dryNeeds (needs: RunnerNeeds): RunnerNeeds {
  /** By id; null for one that is removed. */
  const pretended = new Map<string, ResourceRow | null>()
  async function read (query: ResourceQuery, fence: number): Promise<ResourceRow | null> {
    const own = [...pretended.values()].find(row => row?.kind === query.kind && row?.name === query.name)
    const found = own ?? await needs.request('resource', query, fence) as ResourceRow | null
    const id = query.id ?? found?.id ?? ''
    return pretended.has(id) ? pretended.get(id) ?? null : found
  }
  async function check (fact: RoleFact, fence: number, cause: string): Promise<LogPosition> {
    if ('id' in fact.body && pretended.has(fact.body.id)) return { index: 0, term: 0, epoch: 0 }
    const [result] = await needs.request(CHECK_REQUEST, { facts: [fact], cause }, fence) as BatchAnswer
    if (result !== undefined && 'index' in result) return result
    throw new HivemindError(errorFrom(result?.code ?? '', result?.message ?? 'the agent gave no answer'))
  }
  return {
    ...needs, publish () {}, observe () {},
    async propose (fact, fence, cause) {
      const position = await check(fact, fence, cause)
      if (fact.type === 'resource-created') pretended.set(fact.body.id, { ...fact.body, version: 1 })
      if (fact.type === 'resource-removed') pretended.set(fact.body.id, null)
      if (fact.type !== 'resource-changed') return position
      const { from, ...fields } = fact.body
      const { kind = '' } = await read({ id: fields.id }, fence) ?? {}
      pretended.set(fields.id, { ...fields, kind, version: from + 1 })
      return position
    },
    async request (name, input, fence) {
      if (name === 'resource') return await read(input as ResourceQuery, fence)
      if (name === BATCH_REQUEST) return await needs.request(CHECK_REQUEST, input, fence)
      if (READS.has(name)) return await needs.request(name, input, fence)
      if (SKIPPED.has(name)) return null
      throw roleError('HIVE_ROLE_ASK', `the request "${name}" to the agent cannot be part of a dry run`)
    }
  }
}

function standbyNeeds (needs: RunnerNeeds): RunnerNeeds {
  const refuse = (): never => { throw roleError('HIVE_ROLE_ELSEWHERE', 'this node does not hold the role') }
  return {
    ...needs, publish: refuse, observe: refuse, propose: refuse,
    request: async (name, input, fence) =>
      name === 'resource' || name === EVENTS_REQUEST ? await needs.request(name, input, fence) : refuse()
  }
}
