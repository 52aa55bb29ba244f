/** What is lost when a write replaces a whole user, as a configuration file does, or when a proxy is removed. Pure. */
import { USER } from '@hivemind/contracts'
import type { ProposedChange } from '@hivemind/role'
import { monthOf } from '@hivemind/system'
import { expiryTime } from '../shared/expiry.ts'

/** @param mayOweCounts - whether a node may have counted more than it has reported */
export function lossesOf(
  change: ProposedChange,
  now: number,
  mayOweCounts: (node: string) => boolean
): readonly string[] {
  if (change.type === 'node' && change.tags === null && mayOweCounts(change.id)) {
    return [
      `loses the ssh traffic that ${change.name} has counted but not delivered, ` +
        `so the usage of ${monthOf(now)} stays incomplete`
    ]
  }
  return change.type === 'resource' && change.before?.kind === USER.name
    ? [...lostByUser(change.before.name, change.before.definition, change.after?.definition, now)]
    : []
}

/** @param wanted - undefined if the user is removed */
export function* lostByUser(name: string, present: unknown, wanted: unknown, now: number): Generator<string> {
  const [before, after] = [present, wanted].map(one => USER.schema.safeParse(one).data)
  if (before?.enabled && (wanted === undefined || after?.enabled === false))
    yield `ends the sessions of the user ${name}`
  if (before === undefined || after?.enabled !== true) return
  if (!before.enabled) yield `enables the disabled user ${name}`
  if (expiryTime(before.expires) <= now && now < expiryTime(after.expires))
    yield `restores access for the user ${name}, whose access ended on ${before.expires}`
  else if (before.expires !== '' && after.expires === '') yield `removes the expiry date of the user ${name}`
  if (before.quota !== '' && after.quota === '') yield `removes the quota of the user ${name}`
  const groups = before.groups.filter(group => !after.groups.includes(group))
  if (groups.length > 0)
    yield `removes the user ${name} from ${groups.join(', ')}, and ends sessions that lose a target`
}
