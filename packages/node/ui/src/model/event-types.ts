/** The types of events that roles declare or consume, or that producer tokens name. Pure. */
import type { DeclaredEventType, Role } from '@hivemind/api'
import { producerTokensOf, readEventTypes, type TokenResource, withProducerTokens } from '@hivemind/base/producer-token'

export interface EventTypeRow {
  readonly type: string
  /** Absent if no role declares the type. */
  readonly declared?: DeclaredEventType
  readonly consumers: readonly string[]
  /** The producer tokens that may append it. */
  readonly tokens: readonly string[]
}

/** The cluster makes these itself, such as `node:joined`. No other type has a colon. */
export const isBuiltIn = (type: string): boolean => type.includes(':')

export function eventTypeRows(
  declarations: readonly DeclaredEventType[],
  roles: ReadonlyArray<Pick<Role, 'name' | 'consumes'>>,
  tokens: readonly TokenResource[],
  now: number
): readonly EventTypeRow[] {
  const rows = new Map<string, Omit<EventTypeRow, 'tokens'>>(
    declarations.map(declared => [declared.type, { type: declared.type, declared, consumers: declared.consumers }])
  )
  for (const { name, consumes = [] } of roles)
    for (const type of new Set(consumes.flatMap(({ events }) => events))) {
      const { declared, consumers = [] } = rows.get(type) ?? {}
      if (declared === undefined) rows.set(type, { type, consumers: [...consumers, name] })
    }
  for (const type of tokens.flatMap(({ definition }) => readEventTypes(definition['events']) ?? []))
    if (!rows.has(type)) rows.set(type, { type, consumers: [] })
  return [...rows.values()].map(row => ({ ...row, tokens: producerTokensOf(row.declared ?? row, tokens, now) }))
}

export function ownerText({ type, declared }: EventTypeRow): string {
  if (declared === undefined) return isBuiltIn(type) ? 'built in' : 'not declared'
  return declared.enabled ? declared.role : `${declared.role} (no longer declares it)`
}

const AUTHORS = { operator: 'operators, admins, its owner', admin: 'admins, its owner', role: 'roles that list it' }

/** Who may append it. */
export function authorsText({ type, declared, tokens }: EventTypeRow): string {
  if (isBuiltIn(type)) return 'only the cluster'
  return withProducerTokens(declared?.needs ? AUTHORS[declared.needs] : 'every node and operator', tokens)
}
