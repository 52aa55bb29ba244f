/** The types of problems that agents find with the consumers of their roles. Pure. */
import { defineProblem, hivemind, type Step, step } from '@hivemind/base'

export interface ConsumerFault {
  readonly role: string
  readonly consumer: string
  readonly node: string
  /** The entry that holds it up, if that is known. */
  readonly entry: number | null
  /** Whether `role seek --to next` has something to skip. */
  readonly canSkip: boolean
  /** The entry at which an admin can let it go on. */
  readonly offer?: number
  /** The first event that it had left before it was replaced. */
  readonly unreadFrom?: number
  /** The work before `offer` may or may not have been done. */
  readonly mayRepeat?: true
  readonly why: string
}

type Stop = ConsumerFault & {
  readonly reason: 'invalid' | 'compacted' | 'lost' | 'misplaced' | 'unread' | 'missing' | 'rewound'
}

const subject = ({ role, consumer }: ConsumerFault): string => `consumer ${consumer} of role ${role}`

const faultText = (fault: ConsumerFault, verb: string): string =>
  `${subject(fault)} ${verb}${fault.entry === null ? '' : ` at entry ${fault.entry}`}` +
  (fault.why === '' ? '' : `: ${fault.why}`)

/** It names the node, because the other holders of a role for every node may be at other entries. */
const seekStep = (
  text: string,
  { role, consumer, node }: ConsumerFault,
  target: 'next' | 'oldest' | 'stored' | 'INDEX' | number
): Step => step(text, hivemind`role seek ${role} ${consumer} --to ${target} --node ${node}`)

const eventSteps = ({ entry }: ConsumerFault): readonly Step[] =>
  entry === null ? [] : [step('Look at the event (', hivemind`log show ${entry}`, ').')]

function failureSteps(fault: ConsumerFault & { readonly hangs: boolean }): readonly Step[] {
  const { role, node, hangs, canSkip } = fault
  const logs = hivemind`role logs ${role} --on ${node}`
  const repair = hangs
    ? [
        step('Find out what it is waiting for (', logs, ').'),
        step('Then: ', hivemind`role restart ${role} --on ${node}`, '.')
      ]
    : [step('Repair the cause (', logs, '), and it continues automatically.')]
  return canSkip ? [...repair, seekStep('Only if this event must never be applied, skip it: ', fault, 'next')] : repair
}

function stopSteps(stop: Stop): readonly Step[] {
  switch (stop.reason) {
    case 'invalid':
      return [
        ...eventSteps(stop),
        ...(stop.why.includes('its author was not checked')
          ? [
              step('Make sure that a role declares its type (', hivemind`event-type list`, ').'),
              seekStep('Skip the event, and append it again if it is genuine: ', stop, 'next')
            ]
          : [
              step('If the event is valid, correct the schema (', hivemind`role update ${stop.role} SOURCE`, ').'),
              seekStep('Otherwise skip it: ', stop, 'next')
            ])
      ]
    case 'compacted':
      return [
        step("The missing events cannot be delivered, so update the consumer's data by other means."),
        seekStep('Then continue after the gap: ', stop, 'oldest')
      ]
    case 'lost':
      return [
        step(
          "The consumer's store contains results of events that are not in this log. Check that it is the right " +
            'store.'
        ),
        stop.canSkip
          ? seekStep('To keep those results, and continue with the events since the restore: ', stop, 'next')
          : seekStep('To keep those results, and add all events of this log: ', stop, 'oldest')
      ]
    case 'misplaced':
      return [
        step(
          "Give the role's database account access to that schema, and put the schema first in its search_path. " +
            'The consumer then continues automatically.'
        ),
        seekStep('Only if its tables are meant to start empty, apply its events again: ', stop, stop.offer ?? 'oldest')
      ]
    case 'unread':
      return [
        step('Release a version that reads this type (', hivemind`role update ${stop.role} SOURCE`, ').'),
        seekStep('Only if this event must never be applied, skip it: ', stop, 'next')
      ]
    case 'missing':
      return [
        stop.canSkip
          ? seekStep('If its tables still have its work, restore the row: ', stop, 'next')
          : seekStep('If its tables still have its work, name the first entry that they lack: ', stop, 'INDEX'),
        seekStep('Only if its tables are meant to start empty, apply its events again: ', stop, stop.offer ?? 'oldest')
      ]
    case 'rewound':
      return [
        step('If the database is the wrong copy, correct that. The consumer then continues automatically.'),
        seekStep('If its present code is to apply all events since then: ', stop, 'stored')
      ]
  }
}

function returnSteps(fault: ConsumerFault): readonly Step[] {
  const { offer, unreadFrom, mayRepeat } = fault
  if (offer === undefined)
    return [seekStep('Continue after the last recorded event, which may repeat work: ', fault, 'next')]
  if (mayRepeat) {
    return [
      seekStep('If all of its work is done up to the later entry, continue there: ', fault, offer),
      seekStep('If none of it is done, continue at the earlier one: ', fault, 'next'),
      step('If a part of it is done, release a version in which the parts are separate, and let them catch up.')
    ]
  }
  const continuation = seekStep('Continue where its replacement stopped: ', fault, offer)
  if (unreadFrom === undefined) return [continuation]
  const text =
    'Unless you have already handled the events that it left unread, apply them first. The consumer then pauses ' +
    'again: '
  return [seekStep(text, fault, unreadFrom), continuation]
}

export const CONSUMER_TYPES = {
  'consumer-failing': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    meaning:
      'A [consumer](../how-to/events.md#a-consumer-that-is-stuck) is failing or hanging, which blocks later events.',
    advice: 'Fix the cause, or skip the event with `role seek`.',
    cause: (fault: ConsumerFault & { readonly hangs: boolean }) => faultText(fault, fault.hangs ? 'hangs' : 'fails'),
    remedy: failureSteps
  }),

  'consumer-stopped': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'critical',
    afterMs: 0,
    meaning:
      'A [consumer](../how-to/events.md#a-consumer-that-is-stuck) cannot continue without skipping or repeating ' +
      'events. For example, a payload fails its schema, a rollback has removed the code for a type, or the position ' +
      'is missing from its database.',
    advice: 'Correct the code or the database, or move the consumer with `role seek`.',
    cause: (stop: Stop) => faultText(stop, 'has stopped'),
    remedy: stopSteps
  }),

  'consumer-unconfirmed': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'critical',
    afterMs: 0,
    meaning: 'A consumer with its own store [waits after a restore](../how-to/events.md#after-a-restore).',
    advice: 'Unless this is a restore drill, run `role seek --to stored`.',
    cause: (fault: ConsumerFault) =>
      `${subject(fault)} waits for an admin, because the cluster was restored or recovered`,
    remedy: ({ role, consumer }) => [
      step('If the original cluster still uses the same store, as in a drill, leave the consumer waiting.'),
      step('Otherwise let the consumer take over the store: ', hivemind`role seek ${role} ${consumer} --to stored`)
    ]
  }),

  'consumer-replaced': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'critical',
    afterMs: 0,
    meaning:
      'A consumer cannot [continue the work of another one](../how-to/events.md#rename-move-split-or-merge-consumers), ' +
      'because it is unknown which events that one has applied.',
    advice: 'Run the `role seek` command that the problem shows.',
    cause: (fault: ConsumerFault) => faultText(fault, 'waits for an admin'),
    remedy: returnSteps
  }),

  'consumer-pending': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 60_000,
    meaning:
      'A consumer has waited a minute for [another one](../how-to/events.md#rename-move-split-or-merge-consumers) to ' +
      'stop, or to take over a part of its work.',
    advice: 'Release the other role without that consumer, or repair that consumer.',
    cause: (fault: ConsumerFault) => faultText(fault, 'receives no events'),
    remedy: () => [
      step('If the other consumer belongs to another role, update that role without it, or disable that role.'),
      step('Otherwise find out what holds it up: ', hivemind`problems`)
    ]
  }),

  'consumer-behind': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 0,
    meaning: "A consumer is more than a minute behind its node's log.",
    advice: 'Watch its lag in `role show`. If the lag grows, make `apply` or its store faster.',
    cause: (fault: ConsumerFault) => `${subject(fault)} is more than a minute behind the log`,
    remedy: ({ role }) => [
      step('See whether its lag shrinks (', hivemind`role show ${role}`, ').'),
      step('If not, fix the consumer or speed it up.')
    ]
  }),

  'consumer-rewound': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 0,
    meaning:
      "A consumer's stored position moved back, because of a replay or a database failover, so the consumer " +
      'applies those events again. The warning clears after 15 minutes.',
    advice: 'Check that the rows from the repeated entries were removed beforehand. Otherwise delete the duplicates.',
    cause: (fault: ConsumerFault) => faultText(fault, 'applies events again'),
    remedy: () => [
      step(
        'This is harmless only if the rows that it had written for those entries were removed beforehand. Check ' +
          'for duplicates.'
      ),
      step('The replay appends no follow-up events.'),
      step(
        'Unless you have moved the position yourself, find out why the database was rolled back, and what else it ' +
          'lost.'
      )
    ]
  }),

  'checkpoint-failing': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 0,
    meaning:
      "A consumer's checkpoint could not be written for a minute. After a crash, a consumer without `resume` would " +
      'receive all events since its last checkpoint again.',
    advice: 'Restore the quorum, or repair the disk of the node.',
    cause: (fault: ConsumerFault) => faultText(fault, 'cannot write its checkpoint'),
    remedy: ({ node }) => [
      step(`Check the quorum and the disk of ${node} (`, hivemind`status`, '). The agent keeps trying.')
    ]
  })
}
