/** The types of problems that an agent finds with its own node. Pure. */
import { defineProblem, step } from '@hivemind/base'

export const NODE_TYPES = {
  'relayed': defineProblem({
    about: ['node'], reporter: 'own-node', severity: 'warning',
    meaning: 'The node gets the log through another node, and cannot write.',
    advice: 'Repair its network to the voters.',
    cause: ({ node, leader, relay }: { node: string, leader: string, relay: string }) =>
      `${node} does not reach the leader ${leader}, and gets the log through ${relay}: it cannot write`,
    remedy: ({ node }) =>
      [step(`Repair the network between ${node} and the voters.`), step('Until then, make changes on another node')]
  })
}
