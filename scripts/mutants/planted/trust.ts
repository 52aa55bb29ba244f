/**
 * Planted bugs of what a node believes, and of what members may write and see.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

export const TRUST: readonly Mutant[] = [
  {
    id: 'kernel-believes-every-raft-message',
    rows: ['RF20', 'M9'],
    file: 'step.ts',
    bug: 'a member that does not vote is elected, or writes to the log of a voter',
    text: '  if (!isRaftPeer(kernel, from)) {',
    becomes: '  if (kernel.tick < 0 && !isRaftPeer(kernel, from)) {'
  },
  {
    id: 'kernel-believes-one-member-about-voters',
    rows: ['M9'],
    file: 'membership/raft-peers.ts',
    bug: 'a single member that does not vote makes itself a voter for those that are behind',
    text: 'witnesses.length > 1 ||',
    becomes: 'witnesses.length > 0 ||'
  },
  {
    id: 'kernel-believes-every-recovery',
    rows: ['M9'],
    file: 'replication/recovery-generation.ts',
    bug: 'a single member that does not vote makes a voter follow its log, as if the cluster was recovered',
    text: '  if (!isLineageBelieved(kernel, from, effects)) return\n',
    becomes: ''
  },
  {
    id: 'kernel-lets-others-use-a-session',
    rows: ['M9', 'RF25'],
    file: 'proposals/agent-sessions.ts',
    bug: 'a member takes the next number in the session of another one, whose next command seems to be applied',
    text: '  if (owner === null || owner === from ||',
    becomes: '  if (owner === null || owner !== from ||'
  },
  {
    id: 'kernel-admits-without-a-signature',
    rows: ['M9'],
    file: 'join/token-proof.ts',
    bug: 'a member that reads the public key of a token in the log lets any node join with it',
    text: '|| tools.verifyRequest(message, from, to)) return null',
    becomes: '|| from !== to) return null'
  },
  {
    id: 'kernel-lets-strangers-wait-without-limit',
    rows: ['M9'],
    file: 'join/waiting-requests.ts',
    bug: 'join requests without a token fill the table, and keep out nodes with one',
    text: 'return length < WAITING_MAX',
    becomes: 'return length < 1e9'
  },
  {
    id: 'kernel-serves-a-shut-out-member',
    rows: ['M10'],
    file: 'membership/peer-authorization.ts',
    bug: 'only the leader keeps out a member that is shut out, which gets the log from the others',
    text: '  if (!isShutOut(kernel.control, id)) return false',
    becomes: '  if (!isShutOut(kernel.control, id) || kernel.leadsFrom === 0) return false'
  },
  {
    id: 'control-readmits-at-the-next-bump',
    rows: ['M10'],
    file: 'members/shut-out.ts',
    bug: 'a later bump lets in a member that is shut out',
    text: '  if (known === undefined || isShutOut(control, id)) return []',
    becomes: '  if (known === undefined || isShutOut(control, id)) return readmit(control, id)'
  }
]
