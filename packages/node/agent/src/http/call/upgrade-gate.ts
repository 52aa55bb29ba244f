/** The check of writes that must wait for `upgrade finish`, because they keep earlier releases out of the cluster. */
import { HivemindError, index, isOlder } from '@hivemind/base'
import { checkVoterOnly, type EntryBodies, errorFromCode } from '@hivemind/control'
import type { LocalNode } from '../../status/local-node.ts'

/** A cluster that was founded by the release, or a later one, has no upgrade to finish. */
export async function isUpgradeFinished(node: LocalNode, release: string): Promise<boolean> {
  if (node.control().releases.has(release)) return true
  const version = await foundingVersion(node)
  return version !== undefined && !isOlder(version, release)
}

/**
 * @param action - such as "a process can be updated"
 * @throws {HivemindError} HIVE_UPGRADE_PENDING
 */
export async function checkUpgradeFinished(node: LocalNode, release: string, action: string): Promise<void> {
  // The leader refuses this node's write, and a voter then decides.
  if (checkVoterOnly(node.control(), node.view().self, '') !== null) return
  if (await isUpgradeFinished(node, release)) return
  const message = `${action} only after the upgrade to ${release} is finished`
  throw new HivemindError(errorFromCode('HIVE_UPGRADE_PENDING', message))
}

/** The entry that founds a cluster is among so many first ones. */
const FOUNDING_ENTRIES = 3

/** @returns undefined if the beginning of the log was compacted */
async function foundingVersion(node: LocalNode): Promise<string | undefined> {
  const rows = node.firstIndex() > 1 ? [] : await node.readLog(index(1), FOUNDING_ENTRIES)
  const founding = rows.find(({ envelope }) => envelope?.type === 'cluster-created')?.envelope
  return (founding?.body as EntryBodies['cluster-created'] | undefined)?.founder.version
}
