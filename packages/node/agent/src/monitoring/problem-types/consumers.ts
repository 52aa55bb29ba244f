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
  readonly why: string
}

type Stop = ConsumerFault & { readonly reason: 'invalid' | 'compacted' | 'lost' | 'misplaced' }

const subject = ({ role, consumer }: ConsumerFault): string => `consumer ${consumer} of role ${role}`

const faultText = (fault: ConsumerFault, verb: string): string =>
  `${subject(fault)} ${verb}${fault.entry === null ? '' : ` at entry ${fault.entry}`}` +
  (fault.why === '' ? '' : `: ${fault.why}`)

/** It names the node, because the other holders of a role for every node may be at other entries. */
const seekStep = (text: string, { role, consumer, node }: ConsumerFault, target: 'next' | 'oldest' | number): Step =>
  step(text, hivemind`role seek ${role} ${consumer} --to ${target} --node ${node}`)

const eventSteps = ({ entry }: ConsumerFault): readonly Step[] =>
  entry === null ? [] : [step('Look at the event (', hivemind`log show ${entry}`, ').')]

function failureSteps(fault: ConsumerFault & { readonly hangs: boolean }): readonly Step[] {
  const { role, node, hangs, canSkip } = fault
  const logs = hivemind`role logs ${role} --on ${node}`
  const repair = hangs
    ? [step('Find what it waits for (', logs, ').'), step('Then: ', hivemind`role restart ${role} --on ${node}`, '.')]
    : [step('Repair the cause (', logs, '), and it continues by itself.')]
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
              step('If it is right, correct the schema (', hivemind`role update ${stop.role} SOURCE`, ').'),
              seekStep('Otherwise skip it: ', stop, 'next')
            ])
      ]
    case 'compacted':
      return [
        step('The missing events cannot be delivered, so bring its data up to date in another way.'),
        seekStep('Then continue after the gap: ', stop, 'oldest')
      ]
    case 'lost':
      return [
        step('Its store has work for events that this log does not have. Check that it is the right store.'),
        stop.canSkip
          ? seekStep('To keep that work, and continue with the events since the restore: ', stop, 'next')
          : seekStep('To keep that work, and add all events of this log: ', stop, 'oldest')
      ]
    case 'misplaced':
      return [
        step(
          "Give the role's database account access to that schema, and put the schema first in its search_path. " +
            'The consumer then continues by itself.'
        ),
        seekStep('Only if its tables are meant to start empty, apply its events again: ', stop, stop.offer ?? 'oldest')
      ]
  }
}

function returnSteps(fault: ConsumerFault): readonly Step[] {
  const { offer, unreadFrom } = fault
  if (offer === undefined) return [seekStep('Continue where it had stopped: ', fault, 'next')]
  const continuation = seekStep('Continue after the work of its replacement: ', fault, offer)
  if (unreadFrom === undefined) return [continuation]
  const text = 'Unless you have made up for the events that it had left, apply them first. It then waits again: '
  return [seekStep(text, fault, unreadFrom), continuation]
}

export const CONSUMER_TYPES = {
  'consumer-failing': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    meaning: 'A [consumer](../how-to/events.md#a-consumer-that-is-stuck) fails or hangs, and later events wait.',
    advice: 'Repair the cause, or skip the event with `role seek`.',
    cause: (fault: ConsumerFault & { readonly hangs: boolean }) => faultText(fault, fault.hangs ? 'hangs' : 'fails'),
    remedy: failureSteps
  }),

  'consumer-stopped': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'critical',
    afterMs: 0,
    meaning:
      'A [consumer](../how-to/events.md#a-consumer-that-is-stuck) cannot go on, because a payload fails its ' +
      'schema, an event is older than the restriction of its type, its next events were compacted, its position is from ' +
      'a lost history, or its database account no longer sees that position.',
    advice: 'Correct the schema or the database, or move the consumer with `role seek`.',
    cause: (stop: Stop) => faultText(stop, 'has stopped'),
    remedy: stopSteps
  }),

  'consumer-unconfirmed': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'critical',
    afterMs: 0,
    meaning: 'A consumer with a store of its own [waits after a restore](../how-to/events.md#after-a-restore).',
    advice: 'Unless the cluster is a drill, run `role seek --to stored`.',
    cause: (fault: ConsumerFault) =>
      `${subject(fault)} waits for an admin, because the cluster was restored or recovered`,
    remedy: ({ role, consumer }) => [
      step('If the original cluster still uses the same store, as in a drill, let it wait.'),
      step('Otherwise let it take over the store: ', hivemind`role seek ${role} ${consumer} --to stored`)
    ]
  }),

  'consumer-replaced': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'critical',
    afterMs: 0,
    meaning:
      'A consumer [has come back](../how-to/events.md#rename-or-roll-back-a-consumer) after another one has ' +
      'applied its events, for example in the rollback of a rename. It waits, because it would apply them again.',
    advice: 'Run the `role seek` command that the problem shows.',
    cause: (fault: ConsumerFault) => faultText(fault, 'waits for an admin'),
    remedy: returnSteps
  }),

  'consumer-behind': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 0,
    meaning:
      'A consumer has not reached the entries that its node had a minute ago, or lags by three quarters of ' +
      'the entries that its node keeps.',
    advice: 'Watch its lag in `role show`. If that grows, make `apply` or its store faster.',
    cause: (fault: ConsumerFault & { readonly retained: number | null }) =>
      fault.retained === null
        ? `${subject(fault)} is more than a minute behind the log`
        : `${subject(fault)} is so far behind that it may miss events: its node keeps only ${fault.retained} entries`,
    remedy: ({ role, node, retained }) => [
      step('See whether its lag shrinks (', hivemind`role show ${role}`, ').'),
      step('If not, repair it or make it faster, before the log drops the events that it needs.'),
      ...(retained === null
        ? []
        : [step(`To gain time, raise retainEntries in agent.json on ${node}, and restart that agent.`)])
    ]
  }),

  'consumer-rewound': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 0,
    meaning:
      'The position in the store of a consumer went back, because of a replay or a database failover, so the ' +
      'consumer applies those events again. The warning ends after 15 minutes.',
    advice: 'Make sure that the rows of the repeated entries were gone, and delete duplicates otherwise.',
    cause: (fault: ConsumerFault) => faultText(fault, 'applies events again'),
    remedy: () => [
      step('This is harmless only if the rows that it had written for those entries were gone. Check for duplicates.'),
      step('The replay includes entries that an admin has skipped, and appends no follow-ups.'),
      step('Unless you have moved the position yourself, find out why the database went back, and what else it lost.')
    ]
  }),

  'checkpoint-failing': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 0,
    meaning:
      'The checkpoint of a consumer could not be written for a minute. After a crash, a consumer without ' +
      '`resume` would get all events since its last checkpoint again.',
    advice: 'Restore the quorum, or repair the disk of the node.',
    cause: (fault: ConsumerFault) => faultText(fault, 'cannot write its checkpoint'),
    remedy: ({ node }) => [
      step(`Check the quorum and the disk of ${node} (`, hivemind`status`, '). The agent keeps trying.')
    ]
  })
}
