/** How the settings of a role are merged by `role enable` and by a rollback. */
import t from 'tap'
import { mergeSettings, revertRelease } from '../../src/http/handlers/workloads/role-changes/settings.ts'

t.test('objects are merged field by field, and lists are replaced', async t => {
  const kept = { deny: ['a', 'b'], price: 5, smtp: { host: 'mail', port: 25 } }
  const merged = mergeSettings(kept, { deny: ['c'], smtp: { port: 587 } })
  t.strictSame(merged, { deny: ['c'], price: 5, smtp: { host: 'mail', port: 587 } })
})

t.test('a rollback undoes what the release changed, added or dropped, and nothing later', async t => {
  const previous = { changed: 1, dropped: 1, later: 1, unset: 1, smtp: { host: 'a', port: 25 } }
  const released = { changed: 2, added: 2, later: 1, unset: 1, smtp: { host: 'a', port: 465 } }
  const present = { changed: 2, added: 2, later: 3, set: 3, smtp: { host: 'b', port: 465 } }
  t.strictSame(revertRelease(previous, released, present), {
    changed: 1,
    dropped: 1,
    later: 3,
    set: 3,
    smtp: { host: 'b', port: 25 }
  })
})
