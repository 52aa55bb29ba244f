/** What the roles need for the manifests and the usage reports that earlier releases have stored. Pure. */
import { monthOf, previousMonth } from '@hivemind/system'
import { namesFirstDay } from './shared/quota.ts'
import type { User } from './shared/user.ts'

/** The manifest of 0.1.2 lacks this capability, which a quota needs if it names a first day. */
export const OWN_PERIODS = 'accounts.own-periods/1'

/** The manifest of 0.1.7 lacks this capability, which the setting `usageEvents` needs. */
export const USAGE_EVENTS = 'accounts.usage-events/1'

/** The manifest of 0.1.8 lacks this capability, and does not declare the events about suspensions. */
export const SUSPENSION_EVENTS = 'accounts.suspension-events/1'

/** The manifest of 0.1.7 lacks the topic of the kept counts. It gains that together with the usage events. */
export const mayPublishKept = (capabilities: readonly string[]): boolean => capabilities.includes(USAGE_EVENTS)

/** @returns why these users cannot be written yet; null if they can */
export const upgradeProblem = (
  users: ReadonlyArray<Partial<Pick<User, 'quota'>> | null>,
  capabilities: readonly string[]
): string | null =>
  capabilities.includes(OWN_PERIODS) || !users.some(user => namesFirstDay(user?.quota ?? ''))
    ? null
    : 'a quota with "from" needs this release\'s accounts role; after an upgrade, run: hivemind upgrade finish'

/** A saved report of release 0.1.4 does not say which months it covers. Its 35 days include the previous month. */
export const assumedWholeMonths = (countedAt: number): readonly [first: string, next: string] => [
  previousMonth(countedAt),
  monthOf(countedAt)
]
