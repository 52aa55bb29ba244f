/**
 * The problems of the role: a silent port, records that are left out, and other servers that have old records. Pure.
 */
import type { Problem } from '@hivemind/role'
import { LOCAL } from '../addresses.ts'
import type { DynamicUpdateStatus } from '../dynamic-update/client.ts'
import { problem } from './problem-types.ts'
import type { StaleCopy } from './secondaries.ts'

export interface ServerHealth {
  readonly zone: string
  /** Why records are left out. */
  readonly leftOut: readonly string[]
  readonly update: Pick<DynamicUpdateStatus, 'server' | 'zone' | 'state' | 'problem'> | null
}

export function serverProblems({ zone, leftOut: [first, ...others], update }: ServerHealth): readonly Problem[] {
  const problems: Problem[] = []
  if (first !== undefined) problems.push(problem('records-left-out', `zone/${zone}`, { first, more: others.length }))
  if (update?.state === 'behind' && update.problem !== null)
    problems.push(problem('update-fails', `zone/${update.zone}`, { server: update.server, why: update.problem }))
  return problems
}

export const notAnsweringProblem = (why: string): Problem => problem('not-answering', 'role/dns', why)

/** With `local` the cluster's own clients are answered, and the refused ones are most likely scanners. */
export const refusalProblems = (clients: readonly string[] | undefined): readonly Problem[] =>
  clients === undefined || clients.includes(LOCAL) ? [] : [problem('clients-refused', 'role/dns', clients)]

export const secondaryProblems = (stale: readonly StaleCopy[]): readonly Problem[] =>
  [...Map.groupBy(stale, ({ zone }) => zone)].map(([zone, copies]) =>
    problem('secondary-stale', `zone/${zone}`, copies.map(({ secondary }) => secondary).sort())
  )
