/** The warnings of the commands of the core. */
import { type WarningTypes, warningFactory } from '@hivemind/base'

export const warningTypes = {
  'role-stops': { reason: 'interruption', meaning: 'A role stops or restarts on a node, or its update is cancelled.' },
  'quorum-lost': { reason: 'interruption', meaning: 'The agent of a voter stops, although the quorum needs it.' },
  'work-stops': { reason: 'interruption', meaning: 'A cron job or an open task loses its role or action.' },
  'guests-move': { reason: 'interruption', meaning: 'A drain interrupts a service, or may have to move it twice.' },
  'access-ends': {
    reason: 'interruption',
    meaning: 'A group can no longer sign in, or a role can no longer read a secret.'
  },
  'node-removed-later': {
    reason: 'interruption',
    meaning: '`remove-after` also applies to a node without data that is already down.'
  },
  'processes-stay': { reason: 'cost', meaning: 'The processes of a disabled role keep running.' },
  'size-rounded': { reason: 'cost', meaning: 'A size is rounded up to a whole unit.' },
  'confirmed-effect': {
    reason: 'limit',
    meaning:
      '`role seek`, `role disable`, `event-type remove` or an approved replacement cannot do its job without this effect. The command needs `--yes`.'
  },
  'setting-dropped': {
    reason: 'limit',
    meaning: 'The next version of a role lacks a setting, or reads it differently.'
  },
  'no-way-back': { reason: 'limit', meaning: 'After this change, no node can return to the previous release.' },
  'node-lags': { reason: 'limit', meaning: 'A change is stored, but a node or role has not applied it yet.' },
  'node-unreachable': { reason: 'limit', meaning: 'An unreachable node cannot be torn down.' },
  'key-copied': { reason: 'limit', meaning: 'A former voter may have kept the key of the secrets.' },
  'tasks-in-doubt': {
    reason: 'limit',
    meaning: 'A restore or recovery cancels tasks, because nobody knows whether they ran.'
  },
  'not-checked': {
    reason: 'limit',
    meaning: 'A dry run cannot reach the cluster, or `backup verify` has no recovery key.'
  },
  'answer-incomplete': {
    reason: 'limit',
    meaning: 'An answer lacks what a stuck consumer or an absent node has not delivered.'
  },
  'old-runtime': { reason: 'limit', meaning: 'The installed Node.js gets no more security fixes.' }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
