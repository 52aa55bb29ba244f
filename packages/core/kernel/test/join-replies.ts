/** Replies of the join protocol for text tests: valid and forged approvals, and errors. Pure. */
import { epoch, index, nodeId } from '@hivemind/base'
import type { Digest, Input } from '../src/index.ts'
import { errorLike } from './cluster.ts'
import { signatureOf } from './json-tools.ts'

type Settings = Readonly<Record<string, string>>

/** An approval by `signer=a`, signed with its own key or that of `key=`; `member=` and `cluster=` may be wrong. */
export function approvalInput (id: string, settings: Settings): Input {
  const signer = nodeId(settings['signer'] ?? '')
  const digest: Digest = {
    cluster: (settings['cluster'] ?? 'c1') as Digest['cluster'],
    clusterName: 'prod',
    lineage: 0,
    epoch: epoch(1),
    index: index(5),
    member: nodeId(settings['member'] ?? id),
    voters: (settings['voters'] ?? '').split(',').filter(one => one !== '').map(nodeId),
    peers: []
  }
  const signature = signatureOf(nodeId(settings['key'] ?? signer), digest)
  const reply = { type: 'approved', request: 'J-x', signed: { digest, signer, signature } } as const
  return { type: 'join-answered', id: 1, from: signer, reply }
}

/** `from=d code=HIVE_MEMBER_CUT`: a peer answers a greeting or a join request with an error. */
export function rejectionInput ({ from = '', code = '' }: Settings): Input {
  const error = errorLike(code, `reported by ${from}`)
  return { type: 'join-answered', id: 1, from: nodeId(from), reply: { type: 'refused', request: '', error } }
}
