/** What the commands about backups do while the log has the manifests of release 0.1.8 or an earlier one. */
import type { Client } from '@hivemind/api'
import { usageError } from '@hivemind/command'
import { outdatedRoles } from '@hivemind/command/roles'

/**
 * Once the role is enabled with this release's manifest, no node can go back to an earlier release. So the client
 * checks before it enables the role.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE
 */
export async function requireFinishedUpgrade(client: Client): Promise<void> {
  if ((await outdatedRoles(client, 'hypervisor')).length > 0)
    throw usageError('backups can be enabled only after the upgrade is finished', 'Run hivemind upgrade finish.')
}
