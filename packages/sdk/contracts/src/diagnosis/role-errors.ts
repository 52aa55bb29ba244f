/**
 * Finds the error that a team's role has thrown, for a problem that says only what has failed. Like the output of a
 * service, each reader fetches it with its own rights, and a viewer gets no more than the problem has.
 *
 * Pure: the caller sends the calls. A browser loads this file, so it imports no schema.
 */
import type { ShownStep } from '@hivemind/base/problems'
import type { LogLine } from '../applications/logs.ts'

const LINE_MAX = 300
/** A cause may have only the beginning of a text. */
const COMPARED_MAX = 100

export interface RoleSymptom {
  readonly type: string
  readonly object: string
  readonly cause: string
  readonly nodes?: readonly string[] | undefined
  readonly steps?: readonly ShownStep[] | undefined
}

interface RoleStatus {
  readonly problem: string
  readonly consumers?: ReadonlyArray<{ readonly name: string; readonly error: string }> | undefined
}

/** What the replies of the three routes have about errors. */
interface ErrorReply {
  readonly items?: ReadonlyArray<{ readonly here: RoleStatus | null }>
  readonly item?: {
    readonly update?: { readonly failed: { readonly problem: string } | null } | null
    readonly ledger?: ReadonlyArray<{ readonly state: string; readonly problem: string }>
  }
}

export interface ErrorRequest {
  readonly route: 'role-nodes' | 'role-show' | 'task-show'
  readonly args: object
}

/** The call of the API whose reply has the error; undefined if the problem is not about one. */
export function roleErrorRequest(problem: RoleSymptom): ErrorRequest | undefined {
  const { type, object, nodes: [on] = [], steps = [] } = problem
  const params = { name: object.split('/')[1] }
  if (type === 'update-stopped') return { route: 'role-show', args: { params } }
  if (type === 'role-failing' || type === 'consumer-failing')
    return on === undefined ? undefined : { route: 'role-nodes', args: { params, query: { on } } }
  if (type !== 'task-failed' && type !== 'cron-failed') return undefined
  const id = steps.find(({ command }) => command?.[1] === 'task' && command[2] === 'show')?.command?.at(-1)
  return id === undefined ? undefined : { route: 'task-show', args: { params: { id } } }
}

function errorIn({ items, item }: ErrorReply, consumer: string | undefined): string | undefined {
  if (item !== undefined)
    return item.update?.failed?.problem ?? item.ledger?.find(({ state }) => state === 'failed')?.problem
  const here = items?.[0]?.here
  return consumer === undefined ? here?.problem : here?.consumers?.find(({ name }) => name === consumer)?.error
}

/** @param reply - to `roleErrorRequest`. @returns undefined if it has no more than the cause of the problem */
export function roleErrorLine({ object, cause }: RoleSymptom, reply: object): LogLine | undefined {
  const flat = (text: string): string => text.replace(/[\s\p{C}]+/gu, ' ').trim()
  const text = flat(errorIn(reply as ErrorReply, object.split('/')[2]) ?? '')
    .slice(0, LINE_MAX)
    .toWellFormed()
  if (flat(cause).includes(text.slice(0, COMPARED_MAX))) return undefined
  return { service: '', replica: 'the role', time: '', text }
}
