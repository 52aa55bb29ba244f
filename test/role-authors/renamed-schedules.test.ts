/**
 * Goal: a schedule that is due while its role is being renamed runs under the new name, and not again under the old
 * one. Method: a yearly schedule whose recorded run is set back while the role is disabled.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { startSite, until } from '../rig/index.ts'

const site = await startSite({ t, timeout: '60s' })
const journal = site.path('journal')
const LONG_AGO = '2019-06-01T00:00:00.000Z'

async function enable(name: string): Promise<void> {
  writeFileSync(
    site.path(`${name}.ts`),
    `import { appendFileSync } from 'node:fs'
import { defineEvent, defineRole } from '@hivemind/role'
export const role = defineRole({
  name: '${name}', version: '1.0.0', holders: 'one', events: [defineEvent('closed', {})],
  schedules: { yearly: { cron: '@yearly', run: () => appendFileSync('${journal}', '${name} ') } }
})`
  )
  await site.a.run('role enable', site.path(`${name}.ts`))
}

const lastRunOf = async (role: string): Promise<unknown> =>
  (await site.a.json(`resource show role-schedule/${role}.yearly`)).item.definition.lastRun

t.test('a renamed role makes up for the missed run, and hands its record back', async t => {
  await enable('books')
  await until('the first record', () => lastRunOf('books'))
  await site.a.run('role disable books --yes')
  const params = { name: 'role-schedule/books.yearly' }
  await site.a.client.call('resource-change', { params, body: { definition: { lastRun: LONG_AGO } } })

  await enable('ledger')
  await until('the missed run', async () => existsSync(journal) && (await lastRunOf('ledger')) !== LONG_AGO)
  await site.a.run('role disable ledger --yes')
  await enable('books')
  t.equal(await lastRunOf('books'), await lastRunOf('ledger'))
  t.equal(readFileSync(journal, 'utf8'), 'ledger ')
})
