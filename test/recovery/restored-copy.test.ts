/**
 * Goal: a restored copy beside its original sends no mail and runs no job until an admin resumes them. Method: a role
 * that notes each piece of work with the name of its node, and a backup in which one mail is still unsent.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { startSite, until } from '../rig/index.ts'

const site = await startSite({ t, timeout: '60s' })
const journal = site.path('journal')
const outage = site.path('outage')
const losses = 'repeats:office/mail,repeats:office.report,repeats:cron/sweep'
const source = site.path('office.ts')

writeFileSync(
  source,
  `
import { appendFileSync, existsSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { defineEvent, defineRole, inSqlite } from '@hivemind/role'
import { z } from 'zod'
const PAID = defineEvent('paid', { by: z.string() })
const note = (work, { self }) => appendFileSync('${journal}', self.name + ' ' + work + '\\n')
export const role = defineRole({
  name: 'office', version: '1.0.0', holders: 'one', events: [PAID],
  consumes: {
    mail: {
      events: [PAID],
      each (event, context) {
        if (existsSync('${outage}')) throw new Error('no mail server')
        note('mail to ' + event.payload.by, context)
      }
    },
    books: inSqlite(() => new DatabaseSync('${site.path('books.db')}'), [PAID], (event, _db, context) => {
      note('booking of ' + event.payload.by, context)
    })
  },
  schedules: { report: { cron: '* * * * * *', run: context => note('schedule', context) } },
  actions: { sweep: { input: z.object({}), run: (_input, context) => note('job', context) } }
})`
)

const workOf = (node: string): string[] =>
  (existsSync(journal) ? readFileSync(journal, 'utf8').split('\n') : [])
    .filter(line => line.startsWith(`${node} `))
    .map(line => line.slice(node.length + 1))
const countOn = (node: string, work: string): number => workOf(node).filter(one => one === work).length

await site.a.run('role enable', source)
await site.a.run('cron add sweep', '* * * * * *', 'office', 'sweep')
writeFileSync(outage, '')
await site.a.run('log append --type paid', '{"by":"ada"}')
await until('the first work', () => countOn('a', 'booking of ada') > 0 && countOn('a', 'schedule') > 0)
await site.a.run('backup save', site.path('backup'))
rmSync(outage)
const copy = await site.add('copy')
await copy.run('backup restore', site.path('backup'), '--name', 'copy', '--listen', copy.address)
await copy.start()

t.test('a copy does none of the work of its original, and one problem says so', async t => {
  await until('the role on the copy', async () => (await copy.json('role show office')).item.here?.state === 'ready')
  await copy.run('log append --type paid', '{"by":"bob"}')
  const jobsBefore = countOn('a', 'job')
  const { cause, remedy } = await until('the problem', async () => (await copy.problems('work-on-hold'))[0])
  // The monitor looks for problems every five seconds.
  await until('seven more jobs on the original', () => countOn('a', 'job') >= jobsBefore + 7)
  t.strictSame(workOf('copy'), [])
  t.match(cause, 'consumers office/books, office/mail; cron jobs sweep; any schedules of office')
  t.match(remedy, 'hivemind backup resume')
  t.strictSame(await copy.problems('consumer-unconfirmed'), [])
})

t.test('only an admin can end the hold', async t => {
  const env = { HIVEMIND_TOKEN: (await copy.run('access-token create ops --permission operator')).trim() }
  const { token } = (await copy.json('join-token create')).item
  const member = await site.join('member', 'copy', ['--token', token]) // On a voter, root needs no token.
  for (const line of [`backup resume --accept ${losses}`, 'resource remove hivemind-hold/restore --yes'])
    t.match((await member.try(line, { env })).stderr, /HIVE_API_FORBIDDEN.*admin/s, line)
})

t.test('one command resumes everything, once the work that may be repeated is accepted', async t => {
  await until('the mail of the original', () => countOn('a', 'mail to ada') > 0)
  await site.a.kill()
  for (const line of ['backup resume', 'backup resume --dry-run'])
    t.match(await copy.try(line), { code: 6, stderr: `--accept ${losses}\n` }, line)
  await copy.run('backup resume --dry-run --accept', losses)
  t.equal((await copy.problems('work-on-hold')).length, 1, 'a refusal and a dry run change nothing')

  await copy.run('backup resume --accept', losses)
  t.strictSame(await copy.problems('work-on-hold'), [])
  const expected = ['booking of bob', 'job', 'mail to ada', 'mail to bob', 'schedule']
  await until('all kinds of work', () => expected.every(work => countOn('copy', work) > 0))
  t.strictSame([...new Set(workOf('copy'))].sort(), expected, 'the store prevents a second booking')
  t.match(await copy.run('backup resume'), 'nothing is on hold')
})
