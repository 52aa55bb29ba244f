/**
 * Goal: a release whose consumer fails at waiting events is stopped, and the old version applies them. Method: one
 * agent, and a role that appends an event for its own consumer when the wrong release starts.
 */
import { copyFileSync } from 'node:fs'
import t from 'tap'
import { Recorder } from '../rig/fixtures/roles/recorder.ts'
import { startSite } from '../rig/index.ts'

const site = await startSite({ t, timeout: '90s' })
const release = (handler = '', definition = '') =>
  new Recorder(site, 'books', { events: '[USED]', handler, definition: `events: [USED], ${definition}` })

t.test('a release with wrong SQL is stopped, and the old version applies the waiting event', async t => {
  const books = release()
  const good = site.path('good.ts')
  copyFileSync(books.source, good)
  await site.a.run('role enable', good)
  const appendOnce = `async reconcile (_, context) { await context.append(USED, { name: 'meanwhile' }, { sequence: 1 }) }`
  const wrong = release(`db.exec('UPDATE seen SET missing = 1')`, appendOnce)

  const { code, stderr } = await site.a.try('role update books', wrong.source)
  t.equal(code, 10)
  t.match(stderr, /its consumer all fails at entry \d+: .*no such column: missing/)
  t.equal(await books.through('meanwhile'), 'used meanwhile')
})
