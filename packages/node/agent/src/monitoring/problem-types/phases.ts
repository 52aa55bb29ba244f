/** The types of problems with the setup and the teardown of nodes. Pure. */
import { defineProblem, hivemind, step } from '@hivemind/base'
import { someNames } from './cluster.ts'

export interface LeavingNode {
  readonly node: string
  readonly failed: readonly string[]
  readonly isVoter: boolean
}

export interface FormerNode {
  /** The resource that says what is left, as `KIND/NAME`. */
  readonly record: string
  readonly node: string
  readonly roles: readonly string[]
  readonly addresses: readonly string[]
}

const rolesText = (roles: readonly string[]): string => `role${roles.length === 1 ? '' : 's'} ${someNames(roles)}`

export const PHASE_TYPES = {
  'node-preparing': defineProblem({
    about: ['node'],
    reporter: 'voter',
    severity: 'warning',
    afterMs: 120_000, // A setup may install packages.
    meaning: 'A new node serves nothing, because its [setup](../how-to/nodes.md#set-up-new-nodes) has not succeeded.',
    advice: 'Read `role logs`, and repair the role or the node. The node then starts to serve by itself.',
    cause: ({ node, roles }: { node: string; roles: readonly string[] }) =>
      `${node} serves nothing, because it still waits for its setup by ${rolesText(roles)}`,
    remedy: ({ node, roles: [role = 'ROLE'] }) => [
      step(
        'Repair what holds up the role, and the node will serve by itself: ',
        hivemind`role logs ${role} --on ${node}`
      )
    ]
  }),

  'node-leaving': defineProblem({
    about: ['node'],
    reporter: 'voter',
    severity: 'warning',
    afterMs: 360_000, // A teardown may take five minutes.
    meaning:
      'A node serves nothing, but is still a member. Its [teardown](../how-to/nodes.md#if-the-teardown-fails) has failed, or its removal was interrupted.',
    advice: 'Repair the role and remove the node again, or keep the node with `node drain --undo`.',
    cause: ({ node, failed }: LeavingNode) =>
      `${node} is leaving and serves nothing, but ` +
      (failed.length === 0 ? 'is still a member' : `the teardown of ${rolesText(failed)} fails`),
    remedy: ({ node, failed: [role], isVoter }) => [
      ...(role === undefined ? [] : [step('Repair the role (', hivemind`role logs ${role} --on ${node}`, ').')]),
      isVoter
        ? step(`To finish, run this on ${node}: `, hivemind`leave`, '.')
        : step('To finish: ', hivemind`node remove ${node}`, '.'),
      step('To keep the node instead: ', hivemind`node drain ${node} --undo`)
    ]
  }),

  'cleanup-fails': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 0,
    meaning: 'A role no longer runs on a node, and its `release` keeps failing there.',
    advice: "Read the error in the agent's log, and repair its cause. The agent tries again by itself.",
    cause: ({ node, roles }: { node: string; roles: readonly string[] }) =>
      `${rolesText(roles)} could not clean up on ${node} after being removed from it`,
    remedy: ({ node }) => [
      step(`Repair the cause that the agent's log on ${node} shows. The agent tries again at least every ten minutes.`)
    ]
  }),

  'not-torn-down': defineProblem({
    about: ['hivemind-teardown'],
    reporter: 'voter',
    severity: 'warning',
    afterMs: 0,
    meaning:
      'A node is gone without a [complete teardown](../how-to/nodes.md#if-the-teardown-fails), so its setup may have left something behind.',
    advice: 'Undo the setup yourself, and then remove the resource that records it.',
    cause: ({ node, roles, addresses: [address] }: FormerNode) =>
      `${node}${address === undefined ? '' : ` (${address})`} is no longer a member, but ${rolesText(roles)} did not tear it down`,
    remedy: ({ record }) => [
      step(
        'Undo the setup on the machine and in outside services, except for what a newer node with that name or ' +
          "address uses. For the old node's details: ",
        hivemind`resource show ${record}`,
        '.'
      ),
      step('Then: ', hivemind`resource remove ${record}`)
    ]
  })
}
