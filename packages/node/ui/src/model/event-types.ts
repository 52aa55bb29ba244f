/** The types of events that roles declare or consume. Pure. */
import type { DeclaredEventType, Role } from '@hivemind/api'

export interface EventTypeRow {
  readonly type: string
  /** Absent if roles consume the type, but none declares it. */
  readonly declared?: DeclaredEventType
  readonly consumers: readonly string[]
}

/** The cluster makes these itself, such as `node:joined`. No other type has a colon. */
export const isBuiltIn = (type: string): boolean => type.includes(':')

export function eventTypeRows(
  declarations: readonly DeclaredEventType[],
  roles: ReadonlyArray<Pick<Role, 'name' | 'consumes'>>
): readonly EventTypeRow[] {
  const rows = new Map<string, EventTypeRow>(
    declarations.map(declared => [declared.type, { type: declared.type, declared, consumers: declared.consumers }])
  )
  for (const { name, consumes = [] } of roles)
    for (const type of new Set(consumes.flatMap(({ events }) => events))) {
      const { declared, consumers = [] } = rows.get(type) ?? {}
      if (declared === undefined) rows.set(type, { type, consumers: [...consumers, name] })
    }
  return [...rows.values()]
}

export function ownerText({ type, declared }: EventTypeRow): string {
  if (declared === undefined) return isBuiltIn(type) ? 'built in' : 'not declared'
  return declared.enabled ? declared.role : `${declared.role} (no longer declares it)`
}

const AUTHORS = { operator: 'operators, admins, its owner', admin: 'admins, its owner', role: 'roles that list it' }

/** Who may append it. */
export function authorsText({ type, declared }: EventTypeRow): string {
  if (isBuiltIn(type)) return 'only the cluster'
  return declared?.needs ? AUTHORS[declared.needs] : 'every node and operator'
}
