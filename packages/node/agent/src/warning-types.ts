/** The warnings of the agent, which its replies carry to the commands. */
import { type WarningTypes, warningFactory } from '@hivemind/base'

export const warningTypes = {
  'consumer-may-stop': {
    reason: 'interruption',
    meaning: "A role's new event type or schema may stop a consumer at an event. No event is skipped."
  },
  'event-type-shared': {
    reason: 'interruption',
    meaning: 'A role declares, changes or takes over an event type that other roles use.'
  },
  'events-not-delivered': {
    reason: 'limit',
    meaning: 'A consumer cannot get events that it has passed, internal entries, or events that nothing appends.'
  },
  'root-acts-as-role': {
    reason: 'limit',
    meaning: "Root on a node that runs a role can append that role's restricted events."
  },
  'setting-kept': {
    reason: 'limit',
    meaning: 'A rollback cannot revert a setting without ending a protection, so it keeps the setting.'
  },
  'poor-voter': { reason: 'limit', meaning: 'A new voter is behind NAT, or cannot reach another voter.' }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
