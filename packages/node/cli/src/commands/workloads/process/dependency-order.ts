/** The order in which processes start: those of a role after those of the roles that perform what it requires. Pure. */
import type { Role } from '@hivemind/api'

type Capabilities = Pick<Role, 'name' | 'performs' | 'requires'>

/**
 * For each role, the roles that it needs, also through others. Roles that need each other do not wait for each other.
 */
export function dependenciesOf(roles: readonly Capabilities[]): ReadonlyMap<string, ReadonlySet<string>> {
  const reached = new Map(
    roles.map(role => {
      const found = new Set([role])
      for (const { requires } of found)
        for (const other of roles)
          if (other.performs.some(capability => requires.includes(capability))) found.add(other)
      return [role.name, [...found].map(({ name }) => name)]
    })
  )
  return new Map(
    [...reached].map(([name, others]) => [
      name,
      new Set(others.filter(other => reached.get(other)?.includes(name) !== true))
    ])
  )
}

/** Groups of processes, each of which needs only those before it. */
export function stagesOf<Item extends { readonly role: string }>(
  processes: readonly Item[],
  dependencies: ReadonlyMap<string, ReadonlySet<string>>
): ReadonlyArray<readonly Item[]> {
  const stages: Item[][] = []
  for (let left = processes; left.length > 0;) {
    const roles = [...new Set(left.map(({ role }) => role))]
    const waiting = new Set(roles.filter(role => roles.some(other => dependencies.get(role)?.has(other))))
    stages.push(left.filter(({ role }) => !waiting.has(role)))
    left = left.filter(({ role }) => waiting.has(role))
  }
  return stages
}
