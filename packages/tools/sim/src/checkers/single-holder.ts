/**
 * A role with a single holder never has two, and only its last holder changes the applied state, with the fencing token
 * of its last grant. Writes of a paused or isolated holder have no effect. Pure.
 */
import type { Checker, Observation } from '../history.ts'

type Granted = Observation & { readonly type: 'granted' }
type Acted = Observation & { readonly type: 'acted' }

export function singleHolder (): Checker {
  const grants = new Map<string, Granted[]>()
  return {
    name: 'single-holder',
    check (seen) {
      if (seen.type === 'granted') return checkHolders(seen, grants)
      return seen.type === 'acted' ? checkFence(seen, grants.get(seen.role) ?? []) : null
    }
  }
}

function checkHolders (seen: Granted, grants: Map<string, Granted[]>): string | null {
  const { role, index, holders } = seen
  const before = grants.get(role) ?? []
  if (!before.some(grant => grant.index === index))
    grants.set(role, [...before, seen].sort((one, other) => one.index - other.index))
  return holders.length <= 1 ? null : `${role} has a single holder; after index ${index} ${holders.join(' and ')} hold it`
}

function checkFence ({ role, member, fence, index }: Acted, grants: readonly Granted[]): string | null {
  const valid = grants.findLast(grant => grant.index < index)
  if (valid?.member === member && valid.index === fence) return null
  const holder = valid === undefined ? 'nobody' : `${valid.member} under ${valid.index}`
  return `only the holder writes, with its last fencing token; ${role} is with ${holder}, and ${member} wrote with ${fence} at ${index}`
}
