/** What is lost when a user is written, or when a proxy is removed. Pure. */

import { type DeclaredImpact, USER, type UserDefinition } from '@hivemind/contracts'
import type { Loss, ProposedChange } from '@hivemind/role'
import { formatDecimalSize, monthOf } from '@hivemind/system'
import { expiryTime } from '../shared/expiry.ts'
import { readableKeys } from '../shared/public-key.ts'
import { warningOf } from '../warning-types.ts'
import type { UsageTable } from './usage/usage-table.ts'

/** The name of a user in the id of a loss. */
export const lossName = (user: string): string => `user/${user}`

export function lossesOf(
  change: ProposedChange,
  now: number,
  usage: Pick<UsageTable, 'mayOweCounts' | 'bytesByNode'>
): readonly DeclaredImpact[] {
  // This is only announced, because nothing may hold up the removal of a stolen node.
  if (change.type === 'node' && change.tags === null && usage.mayOweCounts(change.id)) {
    return [
      warningOf(
        'counts-missing',
        `loses the ssh traffic that ${change.name} has counted but not delivered, ` +
          `so the usage of ${monthOf(now)} stays incomplete`
      )
    ]
  }
  if (change.type !== 'resource' || (change.before ?? change.after)?.kind !== USER.name) return []
  const { before, after } = change
  return [
    ...(before === null ? [] : lostByUser(before.name, before.definition, after?.definition, now)),
    ...(after === null || after.name === before?.name ? [] : inheritedTraffic(after.name, usage, now))
  ]
}

/** Monthly totals are stored and published by name, so they cannot tell a new user from a removed one. */
export function inheritedTraffic(name: string, usage: Pick<UsageTable, 'bytesByNode'>, now: number): readonly Loss[] {
  const month = monthOf(now)
  const bytes = [...usage.bytesByNode(month, name).values()].reduce((sum, one) => sum + one, 0)
  if (bytes === 0) return []
  const text = `bills the new user ${name} for the ${formatDecimalSize(bytes)} that a removed user of that name used in ${month}`
  return [{ kind: 'repeats', name: lossName(name), text, remedy: 'Choose another name, or wait for the next month.' }]
}

/** @param wanted - undefined if the user is removed */
export function* lostByUser(name: string, present: unknown, wanted: unknown, now: number): Generator<DeclaredImpact> {
  const [before, after] = [present, wanted].map(one => USER.schema.safeParse(one).data)
  if (before?.enabled && (wanted === undefined || after?.enabled === false))
    yield warningOf('sessions-end', `ends the sessions of the user ${name}`)
  if (before === undefined || after?.enabled !== true) return
  yield* liftedLimits(name, before, after, now)
  const groups = before.groups.filter(group => !after.groups.includes(group))
  if (groups.length > 0)
    yield warningOf(
      'sessions-end',
      `removes the user ${name} from ${groups.join(', ')}, and ends sessions that lose a target`
    )
}

export function* liftedLimits(
  name: string,
  before: UserDefinition,
  after: UserDefinition,
  now: number
): Generator<Loss> {
  const loss = (kind: Loss['kind'], text: string, remedy: string): Loss => ({
    kind,
    name: lossName(name),
    text,
    remedy
  })
  if (!before.enabled) yield loss('opens', `enables the disabled user ${name}`, 'Keep "enabled" false.')
  const keepExpiry = 'Keep the present value of "expires".'
  if (expiryTime(before.expires) <= now && now < expiryTime(after.expires))
    yield loss('opens', `restores access for the user ${name}, whose access ended on ${before.expires}`, keepExpiry)
  else if (before.expires !== '' && after.expires === '')
    yield loss('unprotects', `removes the expiry date of the user ${name}`, keepExpiry)
  if (before.quota !== '' && after.quota === '')
    yield loss('unprotects', `removes the quota of the user ${name}`, 'Keep the present value of "quota".')
  const changed = before.keys.filter(line => !after.keys.includes(line)).flatMap(readableKeys)
  for (const { blob, from, fingerprint } of changed)
    if (from !== undefined && after.keys.flatMap(readableKeys).some(key => key.blob === blob && key.from === undefined))
      yield loss(
        'opens',
        `lets ${name} use the key ${fingerprint} from any address`,
        'Keep the from= option of the key.'
      )
}
