/** Checks a backup file and shows its contents. */

import { formatSize } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { runOffline } from '@hivemind/command/local-agent'
import { fields, formatCount, type Style } from '@hivemind/command/output'

export interface BackupCheck {
  readonly meta: {
    readonly software: string
    readonly createdAt: string
    readonly from: { readonly id: string, readonly name: string }
    readonly cluster: { readonly id: string, readonly name: string }
    readonly epoch: number
    readonly base: { readonly index: number }
    readonly index: number
    readonly term: number
    readonly chain: string
    readonly stateHash: string
    readonly members: number
    readonly events: number
  }
  readonly done: { readonly entries: number, readonly stateBytes: number }
  readonly bytes: number
  readonly replayed: boolean
}

/** Read a whole backup and verify every hash in it. */
export const checkBackup = (context: Pick<Context, 'progress' | 'io'>, file: string): Promise<BackupCheck> =>
  runOffline<BackupCheck>(context, { type: 'backup-check', file })

export function backupText ({ meta, done, bytes, replayed }: BackupCheck, style: Style): string {
  const { cluster, from, base, index } = meta
  return fields(style, [
    ['cluster', `${cluster.name} (${cluster.id}) epoch ${meta.epoch}`],
    ['created', `${meta.createdAt} by ${from.name}, hivemind ${meta.software}`],
    ['size', formatSize(bytes)],
    ['log', `${formatCount(done.entries)} entries, ${base.index + 1} to ` +
      `${index}${base.index === 0 ? '' : '; older ones had been compacted'}`],
    ['state', `${formatCount(meta.members)} members, ${formatCount(meta.events)} events, hash ${meta.stateHash}`],
    ['chain', meta.chain],
    [
      'checked',
      replayed
        ? 'all sections, the hash chain, and the state by replaying the log'
        : 'all sections, the hash chain and the state'
    ]
  ])
}
