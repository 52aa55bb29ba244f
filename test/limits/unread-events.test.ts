/**
 * Goal: compaction deletes no event that a consumer has yet to read, and frees the space once it has. Method: a voter
 * with a small disk and a short history, and a consumer that fails while a file exists. Needs root.
 */
import { rmSync, writeFileSync } from 'node:fs'
import type { HivemindError } from '@hivemind/base'
import t from 'tap'
import { problemOf, Recorder } from '../rig/fixtures/roles/recorder.ts'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { startSite, until } from '../rig/index.ts'
import { setRetention } from '../rig/steps/retention.ts'

t.test('unread events outlive a disabled role and a full disk', { skip: imagesUnavailable('ext4') }, async t => {
  const site = await startSite({ t, timeout: '60s', nodes: { a: { diskMiB: 160 } } })
  await setRetention(site, 'a', 2_000)
  const outage = site.path('outage')
  const handler = `if (process.getBuiltinModule('fs').existsSync('${outage}')) throw new Error('no database')`
  const books = new Recorder(site, 'books', { events: '[USED]', handler })
  const use = async (name: string) => await site.a.client.log.append({ type: 'used', payload: { name } })
  const fill = async () => {
    const event = { type: 'filler', payload: 'x'.repeat(4_000) }
    await Promise.all(Array.from({ length: 200 }, () => site.a.client.log.append(event, { deadlineMs: 60_000 })))
  }

  await site.a.run('role enable', books.source)
  await site.a.run('role disable books --yes')
  await use('while disabled')
  while ((await site.a.client.status()).snapshotIndex < 5_000) await fill()
  const expiry = await until('the warning', async () => (await site.a.problems('unread-events-expire'))[0])
  t.match(expiry.cause, 'the disabled consumer books/all')
  await site.a.run('role enable', books.source)
  t.equal(await books.through('disabled'), 'used while disabled')
  await until('the compaction', async () => (await site.a.client.status()).firstIndex > 1)

  writeFileSync(outage, '')
  await use('while stuck')
  let refusal: string | undefined
  while (refusal === undefined) await fill().catch((error: HivemindError) => (refusal = error.code))
  t.equal(refusal, 'HIVE_LOW_SPACE')
  await problemOf(site, 'a', 'consumer-holds-log', 'books')
  rmSync(outage)
  await until('space for events', async () => await use('afterwards'))
  t.equal(await books.through('afterwards'), 'used while disabled, used while stuck, used afterwards')
})
