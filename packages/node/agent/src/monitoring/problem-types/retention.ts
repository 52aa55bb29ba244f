/** The types of problems of consumers whose unread events are older than the log normally keeps. Pure. */
import { defineProblem, hivemind, step } from '@hivemind/base'
import { someNames } from './cluster.ts'

export interface DisabledConsumers {
  readonly node: string
  /** As `ROLE/CONSUMER`. */
  readonly consumers: readonly string[]
  /** The day on which the wait for the first of them ends. */
  readonly day: string
}

export const RETENTION_TYPES = {
  'consumer-holds-log': defineProblem({
    about: ['role'],
    reporter: 'own-node',
    severity: 'warning',
    meaning:
      'A consumer lags by three quarters of the retained entries. [Compaction waits for it]' +
      '(../how-to/disk-space.md#the-log-and-its-consumers), so the log can grow until events are refused.',
    advice: 'Repair the consumer, skip its events with `role seek`, or disable its role.',
    cause: ({ role, consumer }: { role: string; consumer: string }) =>
      `consumer ${consumer} of role ${role} is so far behind that the log grows to keep its events`,
    remedy: ({ role, consumer }) => [
      step('Find out why it lags (', hivemind`role show ${role}`, '), and repair it.'),
      step('If it waits for space, free some or enlarge the disks of the voters.'),
      step('Only if it does not need those events, skip them: ', hivemind`role seek ${role} ${consumer} --to end`)
    ]
  }),

  'unread-events-expire': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    meaning:
      'A disabled or removed consumer lags by three quarters of the retained entries. Compaction [waits for it]' +
      '(../how-to/disk-space.md#the-log-and-its-consumers) for 30 days, or until the disk is nearly full.',
    advice: 'Enable the consumer again. If you no longer need it, mute the problem.',
    cause: ({ node, consumers, day }: DisabledConsumers) =>
      `${node} may delete events that the disabled ${consumers.length === 1 ? 'consumer' : 'consumers'} ` +
      `${someNames(consumers)} ${consumers.length === 1 ? 'has' : 'have'} not read, from ${day} or as soon as its ` +
      'disk is nearly full',
    remedy: () => [
      step('To apply those events, enable a version of the role that has the consumer: ', hivemind`role enable SOURCE`),
      step('If nobody needs them, do nothing. The problem ends when they are deleted.')
    ]
  })
}
