/**
 * Goal: a password that is given to a role by mistake reaches neither the log, a backup nor a viewer. Method: one node.
 * An admin gives the password in settings, tasks, cron jobs, processes, reasons, files and events, and the role prints
 * it. Then everything that is stored, and that a viewer can read, is searched.
 */
import { mkdirSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { connect } from '@hivemind/api'
import t from 'tap'
import { freePort, startSite, until } from '../rig/index.ts'

const PASSWORD = 'hunter2'
const site = await startSite({ t, nodes: { a: {} } })
const { a } = site

const codeWith = (environment: string): string => `import { defineEvent, defineRole } from '@hivemind/role'
  import * as z from 'zod'
  const SIGNED_UP = defineEvent('mailer.signed-up', { name: z.string(), more: z.looseObject({}).optional() })
  export const role = defineRole({
    name: 'mailer', version: '1.0.0', holders: 'every', select: () => 0, events: [SIGNED_UP], secrets: ['smtp'],
    config: z.object({ smtpPassword: z.string().optional(), url: z.string().optional(), port: z.int().default(25) }),
    actions: { send: { about: 'Send.', input: z.looseObject({}), needs: 'operator', run() {} } },
    processes: {
      relay: { command: ['sleep', '1000'], opens: ['token'], settings: { token: '' }, environment: { ${environment} } }
    },
    async reconcile(_view, { config, secret }) {
      if (config.smtpPassword === 'smtp') console.log('logging in with ' + (await secret('smtp')))
    }
  })`

mkdirSync(site.path('mailer'))
site.write('mailer/index.ts', codeWith(''))
site.write('mailer/s3.env', `KEY=${PASSWORD}`)
const folder = site.path('mailer')
const refused = (loss: string) => ({
  code: 6,
  stderr: new RegExp(`secret set NAME --roles mailer.*--accept ${loss}`, 's')
})
const fileWith = (sections: object): string => site.write('hivemind.yaml', JSON.stringify({ hivemind: 1, ...sections }))
const jobWith = (token: string, schedule = '@yearly') => ({
  cron: { news: { schedule, role: 'mailer', action: 'send', input: { token } } }
})

t.test('a password in the settings is refused, and the role gets it as a secret', async t => {
  t.match(await a.try(`role enable ${folder} --set smtpPassword=${PASSWORD}`), refused('reveals:mailer/smtpPassword'))
  await a.run(`role enable ${folder}`)
  const url = `postgres://shop:${PASSWORD}@db/shop`
  t.match(await a.try(`role update mailer --yes --set url=${url}`), refused('reveals:mailer/url'))
  const file = fileWith({ roles: { mailer: { directory: folder, settings: { url } } } })
  t.match(await a.try('apply --yes -f', file), refused('reveals:mailer/url'))
  await t.rejects(a.client.call('role-update', { params: { name: 'mailer' }, body: { config: { url } } }), {
    code: 'HIVE_LOSS_REFUSED'
  })
  await a.run('secret set smtp --roles mailer', { input: PASSWORD })
  await a.run('role update mailer --set smtpPassword=smtp')
  await until('the login', async () => (await a.run('role logs mailer')).includes(`logging in with ${PASSWORD}`))
})

t.test('a password is refused in a task, a cron job, a process and its template', async t => {
  const input = JSON.stringify({ token: PASSWORD })
  t.match(await a.try('task run mailer send --input', input), refused('reveals:mailer/send'))
  t.match(await a.try('apply --yes -f', fileWith(jobWith(PASSWORD))), refused('reveals:mailer/send'))
  const roles = [{ role: 'mailer', settings: { token: PASSWORD } }]
  await t.rejects(a.client.call('process-add', { body: { node: 'a', roles } }), { code: 'HIVE_LOSS_REFUSED' })
  const code = site.write('next.ts', codeWith(`PGPASSWORD: '${PASSWORD}'`))
  t.match(await a.try('role update mailer', code), refused('reveals:mailer/relay'))
})

t.test('an event with a field that its type does not name is refused', async t => {
  const append = async (payload: object) => await a.try('log append --type mailer.signed-up', JSON.stringify(payload))
  t.match(await append({ name: 'ada', password: PASSWORD }), { stderr: 'payload.password is not a field' })
  t.match(await append({ name: 'ada', more: { plan: 'free' } }), { code: 0 })
})

t.test('the password is not in the log, in a backup, or in what a viewer reads', async t => {
  await a.run('node tag a zone=1 --reason', `the new login is password=${PASSWORD}`)
  const log = await a.run('log export')
  t.match(log, 'the new login is password=(hidden)')
  t.notMatch(log, PASSWORD)

  await a.run('backup save', site.path('all.hivebak'))
  const backup = readFileSync(site.path('all.hivebak'))
  t.ok(backup.includes('mailer.signed-up'), 'the backup can be searched')
  t.notOk(backup.includes(PASSWORD))
  const { source } = (await a.client.call('role-show', { params: { name: 'mailer' } })).item
  const archive = gunzipSync(readFileSync(`${a.dataDir}/role-code/${source.at}.tgz`))
  t.ok(archive.includes('defineRole'), 'the code can be searched')
  t.notOk(archive.includes(PASSWORD))

  const { item } = await a.client.call('https-set', { body: { on: true, listen: `127.0.0.1:${await freePort()}` } })
  const token = (await a.run('access-token create v --permission viewer')).trim()
  const viewer = connect({ addr: item.url, certificate: item.certificate, token })
  t.teardown(() => viewer.close())
  const params = { name: 'mailer' }
  const shown = await viewer.call('role-show', { params })
  t.match(shown.item.here?.words, [/^\(hidden/])
  const others = await Promise.all([
    viewer.call('role-nodes', { params, query: { messages: 100 } }),
    viewer.call('role-list'),
    viewer.call('status'),
    viewer.call('problem-list'),
    viewer.call('debug-state'),
    viewer.call('debug-report')
  ])
  for (const reply of [shown, ...others]) t.notMatch(JSON.stringify(reply), PASSWORD, reply.kind)
})

t.test('an accepted value is reported, and blocks no later change', async t => {
  await a.run('role update mailer --set smtpPassword=swordfish --accept reveals:mailer/smtpPassword')
  await a.run('apply --yes --accept reveals:mailer/send -f', fileWith(jobWith('marlin')))
  const problem = await until('the problem', async () =>
    (await a.problems('role-reveals-secret')).find(one => JSON.stringify(one).includes('cron job news'))
  )
  t.match(problem, { object: 'role/mailer' })
  t.notMatch(JSON.stringify(problem), /swordfish|marlin/)

  await a.run('role update mailer --set port=465')
  await a.run('apply --yes -f', fileWith(jobWith('marlin', '@monthly')))
  await a.run('role update mailer --set smtpPassword=smtp')
  await a.run('role update mailer --rollback --yes')
  t.match(await a.json('role show mailer'), { item: { config: { smtpPassword: 'swordfish' } } })
})
