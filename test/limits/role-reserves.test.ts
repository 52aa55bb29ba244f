/** What a public form makes a role write cannot use up the room that admins need. */
import { LIMITS } from '@hivemind/base'
import t from 'tap'
import { draftOf } from '../../packages/core/control/test/fixtures/entries.ts'
import { declare, eventCluster, loadBy } from '../../packages/core/control/test/fixtures/event-cluster.ts'
import { CheckedWrites } from '../../packages/node/agent/src/roles/inspection/checked-writes.ts'

t.test("a new user is refused once only the admins' reserve is left", async t => {
  const control = eventCluster()
  declare(control, 'shop', [], { proposes: { events: [], resources: ['user'], keys: [] } })
  const writes = new CheckedWrites({
    control: () => control,
    catchUp: async () => true,
    checkResource: async () => null
  })
  const body = { id: 'R1', kind: 'user', name: 'ada', definition: {}, tags: {}, parent: '', keys: [] }
  const draft = draftOf('role-wrote', { ...loadBy(control, 'shop'), fact: { type: 'resource-created', body } })
  t.equal(await writes.check(draft, ['user']), null)
  control.definitionBytes = LIMITS.definitionBytesSumMax - 1_000
  t.equal((await writes.check(draft, ['user']))?.code, 'HIVE_RESOURCE_LIMIT')
})
