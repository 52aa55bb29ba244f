/**
 * Turns the admins' events into resources, which a new node gets even after the log is compacted.
 *
 * Events can arrive again after a crash. Each resource therefore records its last event, and a removed user keeps a
 * resource without a key. A replay then cannot restore a user or an old key, not even for a moment.
 */
import { hash } from 'node:crypto'
import { ACCOUNT, ACCOUNT_REMOVED, ACCOUNT_SET } from '@hivemind/example-directory'
import { type DefinitionOf, defineRole, type ResourcesOf } from '@hivemind/role'

export const role = defineRole({
  name: 'user-directory',
  version: '1.0.0',
  holders: 'one',
  events: [ACCOUNT_SET, ACCOUNT_REMOVED],
  kinds: [ACCOUNT],
  watches: { resources: [ACCOUNT] },
  proposes: { resources: [ACCOUNT] },
  protects: { admin: [ACCOUNT.name] }, // Otherwise an operator could skip the event, and write the resource.

  consumes: {
    changes: {
      events: [ACCOUNT_SET, ACCOUNT_REMOVED],
      async apply(events, { resources, progress }) {
        for (const { payload, index } of events) {
          await writeIfNewer(resources.of(ACCOUNT), { ...payload, eventIndex: index })
          progress()
        }
      }
    }
  }
})

async function writeIfNewer(
  accounts: ResourcesOf<typeof ACCOUNT>,
  definition: DefinitionOf<typeof ACCOUNT>
): Promise<void> {
  // Resource names allow few characters, and a refused write would hold up all later events.
  const name = hash('sha256', definition.name)
  const cause = definition.eventIndex
  const found = await accounts.find(name)
  if (found === null) await accounts.create(name, { definition }, { cause })
  else
    await accounts.change(found, present => (present.definition.eventIndex < cause ? { definition } : null), { cause })
}
