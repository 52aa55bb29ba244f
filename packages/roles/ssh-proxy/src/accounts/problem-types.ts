/** The types of problems that the role reports. Pure. */
import { defineProblem, hivemind, problemFactory, step } from '@hivemind/role'
import type { SharedKey } from '../shared/access.ts'

export const problemTypes = {
  'usage-unknown': defineProblem({
    about: ['node'],
    severity: 'warning',
    meaning: 'A proxy reports no usage, so users can exceed their quotas there.',
    advice: 'Start it, or read `role logs`.',
    cause: (node: string) => `node ${node} does not report traffic, so users can exceed their quotas there`,
    remedy: node => [step('Start it, or see ', hivemind`role logs ssh-proxy --on ${node}`)]
  }),

  'false-report': defineProblem({
    about: ['node'],
    severity: 'warning',
    adminOnly: true,
    meaning: 'A proxy reports more traffic than it can carry.',
    advice: 'Raise `megabitsMax`, or examine the node.',
    cause: ({ node, megabits }: { node: string; megabits: number }) =>
      `node ${node} reports more traffic than ${megabits} megabits a second can carry; its report is not counted ` +
      'yet',
    remedy: ({ node }) => [
      step('If the node really is that fast, raise the accounts role\'s "megabitsMax" setting.'),
      step('Otherwise it may be compromised. Examine it, or remove it: ', hivemind`node remove ${node}`)
    ]
  }),

  'usage-events-failing': defineProblem({
    about: ['role'],
    severity: 'warning',
    meaning: 'The events about usage or suspensions cannot be appended, so their consumers are out of date.',
    advice: 'Fix the cause; the role retries automatically.',
    cause: (failure: string) =>
      `events about ssh users cannot be appended, so their consumers are out of date: ${failure}`,
    remedy: () => [step('The role retries every few seconds. Look for the cause with: ', hivemind`doctor`)]
  }),

  'key-shared': defineProblem({
    about: ['role'],
    severity: 'warning',
    meaning: 'Two users have the same public key. The key logs in as the older user.',
    advice: 'Remove the key from the user who does not own it.',
    cause: ({ user, owner, fingerprint, others }: SharedKey & { others: number }) =>
      `user ${user} has the key ${fingerprint} of the older user ${owner}, so it logs in as ${owner}` +
      (others === 0 ? '' : `; shared keys besides this one: ${others}`),
    remedy: ({ user, fingerprint }) => [
      step('Remove it from the newer user: ', hivemind`user key ${user} --remove ${fingerprint}`)
    ]
  })
}

export const problem = problemFactory(problemTypes)
