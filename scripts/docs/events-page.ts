/** Fills in two parts of docs/how-to/events.md: the example role, and the table of entry types at its end. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { EntryType } from '../../packages/core/control/src/entries/envelope.ts'
import { SHAPES } from '../../packages/core/control/src/validation.ts'
import { code, page, table } from './markdown.ts'

export const EVENTS_PAGE = 'docs/how-to/events.md'
const EXAMPLE = 'examples/roles/ledger.ts'
const EXAMPLE_BLOCK = /(?<=^```ts title="\/opt\/roles\/ledger\/index\.ts"\n).*?(?=^```$)/ms
const TABLE_MARK = '<!-- From here on, generated from scripts/docs/events-page.ts by `npm run fix`. -->'

/** The compiler reports a type that is missing here. */
const MEANINGS: Readonly<Record<EntryType, string>> = {
  'event-appended': 'A client appended an event. Readers see it under its own type, with its own payload.',
  'event-type-removed': 'An admin removed the declaration of an event type.',
  'cluster-created': 'The cluster was created.',
  'cluster-recovered': 'The cluster was recovered, or restored from a backup.',
  'epoch-bumped': 'An admin increased the epoch.',
  'upgrade-finished': 'An admin finished the upgrade to a release.',
  'setting-changed': 'A cluster setting was changed or reset.',
  'voter-wanted': 'A node was chosen to become a voter.',
  'voter-unwanted': 'A voter was chosen to become an ordinary member.',
  'voter-replaced': 'A node was chosen to replace one of the voters.',
  'voters-changed': 'The Raft configuration changed.',
  'token-created': 'A join token was created.',
  'token-revoked': 'A join token was revoked.',
  'join-requested': 'A node asked to join.',
  'join-approved': 'A join request was approved, and the node became a member.',
  'join-denied': 'A join request was denied.',
  'member-failed': 'A node became unreachable.',
  'member-returned': 'A node became reachable again.',
  'member-moved': 'The addresses or the hivemind version of a node changed.',
  'member-renamed': 'A node was renamed.',
  'member-tagged': 'The tags of a node changed.',
  'member-drained': 'Draining was turned on or off for a node.',
  'member-prepared': 'A preparing role became ready on a new node.',
  'member-leaving': 'The teardown of a node began, or was tried again.',
  'member-torn-down': 'A leaving node reported which roles failed to tear it down, if any.',
  'member-readmitted': 'An admin allowed a blocked node to rejoin.',
  'member-left': 'A node left the cluster.',
  'member-removed': 'A node was removed.',
  'resource-created': 'A resource was created.',
  'resource-changed': 'A resource was changed. The entry contains the whole new resource.',
  'resource-removed': 'A resource was removed.',
  'kind-defined': 'A schema was defined for a resource kind.',
  'kind-removed': 'The schema of a resource kind was removed.',
  'key-claimed': 'A unique key was claimed.',
  'key-released': 'A unique key was released.',
  'role-enabled': 'A role was enabled, or its settings or nodes were changed.',
  'role-disabled': 'A role was disabled on all nodes.',
  'role-granted': 'A node was elected to hold a role. The index of this entry is the fencing token.',
  'role-wrote': 'A role wrote a resource or a key. `fact` contains the `type` and `body` of the change.',
  'role-update-begun': 'A rolling update of a role began.',
  'role-update-reported': 'A node reported whether the new version of a role works.',
  'role-update-decided': 'A halted role update was resumed or aborted.',
  'consumer-succeeded': 'A consumer took over from its predecessors.',
  'consumer-checkpointed': 'The holder of a role recorded the progress of a consumer.',
  'consumer-moved': 'An admin changed or confirmed the position of a consumer.',
  'task-added': 'A task was accepted.',
  'task-begun': 'A node began an attempt to run a task.',
  'task-reported': 'A node reported the result of an attempt to run a task.',
  'task-cancelled': 'A task was cancelled.',
  'task-retried': 'A task was queued again for the nodes where it had not succeeded.',
  'tasks-forgotten': 'Old tasks were deleted from the cluster state.',
  'cron-added': 'A cron job was added.',
  'cron-paused': 'A cron job was paused or resumed.',
  'cron-ticked': 'A cron job reached its scheduled time.',
  'cron-removed': 'A cron job was removed.',
  'processes-added': 'Roles or managed processes were assigned to a node.',
  'process-wanted': 'A managed process was told to start, stop or restart.',
  'process-updated': 'A managed process got the current template of its role.',
  'process-removed': 'A managed process was removed.',
  'secret-set': 'A secret was set. Its value is encrypted.',
  'secret-removed': 'A secret was removed.',
  'secret-key-changed': 'The key that encrypts secrets was replaced.',
  'secret-resealed': 'A secret was re-encrypted with the new key.'
}

export function eventsPage(root: string, text: string): string {
  const [written = ''] = text.split(TABLE_MARK)
  const rows = Object.entries(MEANINGS).map(([type, meaning]) => [
    code(type),
    meaning,
    Object.keys(SHAPES[type as EntryType])
      .map(code)
      .join(', ')
  ])
  return page(
    written.trimEnd().replace(EXAMPLE_BLOCK, () => readFileSync(join(root, EXAMPLE), 'utf8')),
    TABLE_MARK,
    table(['type', 'meaning', 'fields of the payload'], rows)
  )
}
