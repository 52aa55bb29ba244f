/** What `doctor` advises while an agent joins, or misses voters. */
import type { Status } from '@hivemind/api'

export function joinRemedy ({ joining }: Status): string {
  if (joining?.step === 'catch-up') {
    return 'It is approved, and copies the log. If hivemind status shows no progress, repair the network between this ' +
      'node and the voters.'
  }
  return joining?.step === 'reach' || joining?.step === 'cluster'
    ? `The cluster has not taken its request yet. Check the agent at ${joining.peer}, and the network.`
    : 'Approve it on another node: hivemind join-request list.'
}

/** What to do about the voters. Without a quorum, no command can add or remove one. */
export function quorumRemedy ({ phase, quorum: { reachable, needed, voters } }: Status): string {
  if (phase === 'joining') return 'This agent knows the voters and the leader once it has joined.'
  if (reachable < needed) {
    return 'See which voters this agent does not reach: hivemind cp peers. Start them, or repair the network if they ' +
      'are up. If their disks are lost for good, stop this agent and run: hivemind recover plan DATA_DIRECTORY'
  }
  if (reachable < voters)
    return 'Start the voters that are down: hivemind cp peers. Replace one that is lost: hivemind cp replace OLD NEW.'
  return 'This agent reaches all voters, so wait a few seconds for the election, and run doctor again.'
}
