/** `hivemind upgrade finish`. */
import type { Member } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { defineCommand, errorOf } from '@hivemind/command'
import { checkOption, dryRunOf, reasonOption } from '@hivemind/command/output'
import { followUpdate, outdatedRoles } from '@hivemind/command/roles'
import { groupByVersion } from './plan.ts'

export const upgradeFinish = defineCommand({
  name: 'upgrade finish',
  about: 'After the last node is upgraded, let the shipped roles use all that is new in the release.',
  details: 'The log describes each role as it was enabled, with the fields of its resources. This command updates ' +
    'the shipped roles that have changed since, one role and one node at a time. Their settings, nodes and ' +
    'resources stay, and nginx, sshd and guests keep running. Your own roles are not touched. Afterwards no node can ' +
    'go back to the release before. If an update stops, the exit code is 10: continue it with hivemind role update ' +
    'NAME --resume, and run this command again.',
  examples: ['hivemind upgrade finish --dry-run', 'hivemind upgrade finish'],
  operands: [],
  options: { 'dry-run': checkOption, reason: reasonOption },
  async run ({ options: { 'dry-run': dryRun, reason = 'the upgrade is finished' } }, context) {
    const client = await context.client()
    const { items: members, meta } = await client.call('member-list')
    const version = commonVersion(members)
    const outdated = await outdatedRoles(client)
    for (const { name, update } of outdated) {
      if (update === null) await client.call('role-update', { params: { name }, body: { reason, ...dryRunOf(dryRun) } })
      const exit = dryRun ? EXIT.ok : await followUpdate(context, name, undefined)
      if (exit !== EXIT.ok) return exit
    }
    const roles = outdated.map(({ name }) => name)
    const done = dryRun
      ? `would update ${roles.join(', ')} (dry run: nothing was changed)`
      : `updated ${roles.join(', ')}`
    context.output.show({
      kind: 'UpgradeFinished', item: { version, roles, dryRun }, meta,
      text: () => `all nodes run ${version}; ${roles.length === 0 ? 'no role needs an update' : done}`
    })
    return EXIT.ok
  }
})

/** @throws {HivemindError} HIVE_CLI_MIXED_RELEASES, since an older node could not run the updated roles */
function commonVersion (members: readonly Member[]): string {
  const [oldest, ...newer] = groupByVersion(members)
  if (oldest === undefined || newer.length === 0) return oldest?.version ?? ''
  const { version, nodes } = oldest
  const more = nodes.length > NAMES_SHOWN ? ` and ${nodes.length - NAMES_SHOWN} more` : ''
  const found = `release ${version} still runs on ${nodes.slice(0, NAMES_SHOWN).join(', ')}${more}`
  throw new HivemindError(
    errorOf('HIVE_CLI_MIXED_RELEASES', `${found}, expected ${newer.at(-1)?.version} on every node`)
  )
}
const NAMES_SHOWN = 5
