/** A new join token: what the log gets, and the text for the node that joins with it. */
import { randomBytes } from 'node:crypto'
import { encodeJoinToken, tokenProof } from '@hivemind/api/internal'
import { type ClusterId, invariant, type NodeId, signedTokenId, type Tags, type WallMs } from '@hivemind/base'
import type { EntryBodies } from '@hivemind/control'
import { storedProof } from './token-signature.ts'

type Fact = EntryBodies['token-created']
interface ClusterView {
  readonly cluster: { readonly id: ClusterId } | null
  readonly voters: readonly NodeId[]
}

export interface NewJoinToken {
  /** Body of the entry, with a hash of the secret. */
  readonly fact: Fact
  /** The text, to call when the entry was applied. It contains the secret, and the voters of the cluster. */
  readonly text: (cluster: ClusterView) => string
}

export function newJoinToken(
  rights: Pick<Fact, 'role' | 'uses' | 'voter'> & {
    readonly expiresAt: WallMs
    readonly tags?: Tags | undefined
    readonly replaces?: string | undefined
  }
): NewJoinToken {
  const { tags, replaces, ...more } = rights
  const set = tags !== undefined ? { tags } : {}
  const id = signedTokenId(randomBytes(5).toString('hex'))
  const secret = randomBytes(32).toString('hex')
  return {
    fact: {
      id,
      secretHash: storedProof(id, tokenProof(secret)),
      ...more,
      ...set,
      ...(replaces !== undefined && { replaces })
    },
    text({ cluster, voters }) {
      invariant(cluster !== null, 'a node whose proposal was applied belongs to a cluster')
      const { expiresAt } = more
      return encodeJoinToken({
        cluster: cluster.id,
        id,
        secret,
        voters,
        expiresAt,
        ...(tags === undefined ? {} : { tags })
      })
    }
  }
}
