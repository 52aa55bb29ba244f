/** What the commands about backups do for a cluster whose upgrade is not finished. */
import type { Client } from '@hivemind/api'
import { isOlder } from '@hivemind/base'
import { usageError } from '@hivemind/command'
import { outdatedRoles } from '@hivemind/command/roles'

/**
 * Once the role is enabled with this release's manifest, no node can go back to an earlier release. So the client
 * checks before it enables the role.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE
 */
export async function requireFinishedUpgrade(client: Client): Promise<void> {
  const old = (await client.members()).find(({ version }) => isOlder(version, '0.1.3'))
  if (old !== undefined)
    throw usageError(`${old.name} runs release ${old.version}`, 'Upgrade all nodes, and run hivemind upgrade finish.')
  if ((await outdatedRoles(client, 'hypervisor')).length > 0)
    throw usageError('backups can be enabled only after the upgrade is finished', 'Run hivemind upgrade finish.')
}
