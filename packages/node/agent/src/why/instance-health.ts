/** The present health of a service's instances. The log lacks it, and problems follow it with a delay. Pure. */
import type { LiteInstance } from '@hivemind/api/health'
import { withPort } from '@hivemind/base'
import type { Subject } from './subjects.ts'

const SHOWN_MAX = 10
const WORST_FIRST = ['failing', 'unknown', 'passing'] as const
const STATES = { failing: 'is failing', unknown: 'has an unknown health', passing: 'is passing' } as const

const nameOf = ({ service, instance }: LiteInstance): string =>
  instance === undefined ? service : `${service}/${instance}`

/** A sentence for each instance of a service, such as `wiki`, or for those with one ID, such as `wiki/blue`. */
export function healthNotes({ kind, name }: Pick<Subject, 'kind' | 'name'>, all: readonly LiteInstance[]): string[] {
  if (kind !== 'service') return []
  const instances = all
    .filter(one => one.service === name || nameOf(one) === name)
    .sort((one, other) => WORST_FIRST.indexOf(one.health) - WORST_FIRST.indexOf(other.health))
  const notes = instances
    .slice(0, SHOWN_MAX)
    .map(one => `Instance ${nameOf(one)} on ${one.node} (${withPort(one.address, one.port)}) ${STATES[one.health]}.`)
  const more = instances.length - notes.length
  return more === 0 ? notes : [...notes, `${more} more instances are not shown. To list all: hivemind-lite services.`]
}
