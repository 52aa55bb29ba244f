/**
 * Goal: a cluster of release 0.1.5 (data format 6) is upgraded node by node; its clients notice nothing, and all its
 * data stays. Method: as for 0.1.3, with an application behind a password, a stopped one, a closed month of traffic,
 * and tasks that are open throughout the upgrade.
 *
 * Roles: all.
 */
import t, { type Test } from 'tap'
import { until } from '../rig/until.ts'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.5')
const { addClient, site, json, step } = await import('./cluster/upgrade-steps.ts')
const { addDataSteps, addUpgradeSteps, applyText, BOX, request, start, type } = await import(
  './cluster/protected-application.ts'
)
const { closeMonth, reportClosedMonth } = await import('./cluster/closed-month.ts')
const { finishTasks, openTasks } = await import('./cluster/open-tasks.ts')

/** The hash is bcrypt at the default cost of `htpasswd -B`. */
const ANN = { login: 'ann:secret', line: 'ann:$2y$05$Zq3kT0mWbE1xRv8sLd5HueO8OdX3D5/3Erj2nOa99GqjyhZmdoA1G\n' }

/** Its page differs after each start. */
const GUARDED = `name: staff
services:
  web: { ${BOX}, x-hivemind: { route: staff.test, port: 80, auth: users },
    command: [/bin/busybox, sh, -c,
      "read id < /proc/sys/kernel/random/uuid; echo $$id > /index.html; exec /bin/busybox httpd -f -h /"] }
secrets: { users: { file: ./htpasswd } }
`

/** Each start adds a line to the page in its volume. */
const STOPPED = `name: wiki
services:
  web: { ${BOX}, storage_opt: { size: 64M }, volumes: ["pages:/pages"], x-hivemind: { route: wiki.test, port: 80 },
    command: [/bin/busybox, sh, -c, "echo start >> /pages/index.html; exec /bin/busybox httpd -f -h /pages"] }
volumes:
  pages: { x-hivemind: { size: 64M } }
`

let guardedPage = ''

async function addGuardedApplication(t: Test): Promise<void> {
  site.write('staff/htpasswd', ANN.line)
  t.hasStrict(await applyText('old', 'staff', GUARDED), { outcome: 'serving' })
  guardedPage = await request('staff.test', ANN.login)
  t.match(guardedPage, /^200 [\w-]+\n$/)
  await addClient('a login', async () => await request('staff.test', ANN.login), new RegExp(`^${guardedPage}$`))
  await addClient('the refusal of a stranger', async () => await request('staff.test'), /^401 /)
}

async function addStoppedApplication(t: Test): Promise<void> {
  t.hasStrict(await applyText('old', 'wiki', STOPPED), { outcome: 'serving' })
  await type('old', 'hive:app stop wiki --yes')
}

t.test('a cluster of 0.1.5 has a password, a stopped application, a closed month and open tasks', async t => {
  await start(t, old, async () => {
    await Promise.all([addGuardedApplication(t), addStoppedApplication(t), closeMonth(), openTasks()])
  })
})

async function applyUnchanged(t: Test): Promise<void> {
  t.hasStrict(await applyText('new', 'staff', GUARDED), { changed: false, release: 1 }, 'auth is unchanged')
}

/** The page of the wiki is read when that starts again. */
async function refuseDeletion(t: Test): Promise<void> {
  const line = `hive:app cp wiki --archive --delete ${site.path('staff')}/. web:/pages`
  await t.rejects(type('new', line), /0\.1\.5 knows no --delete.*hivemind upgrade finish/s)
}

step('nodes of 0.1.5 refuse a copy that deletes', refuseDeletion)

addUpgradeSteps('0.1.5', async t => {
  await applyUnchanged(t)
  await refuseDeletion(t)
})

step('the unchanged file keeps its replica and its password', async t => {
  await applyUnchanged(t)
  t.equal(await request('staff.test', ANN.login), guardedPage)
  t.match(await request('staff.test', 'ann:wrong'), /^401 /)
})

step('the application that 0.1.5 has stopped has not run since, and starts with its data', async t => {
  t.hasStrict((await json('new', 'a', 'hive:app show wiki')).item, { state: 'stopped' })
  await type('new', 'hive:app start wiki --wait 5m')
  t.equal(await request('wiki.test'), '200 start\nstart\n')
})

step('the month that 0.1.5 has closed keeps its totals', reportClosedMonth)
step('the tasks that 0.1.5 has left open are done once each, in the order of their queue', finishTasks)

step('both applications are removed', async t => {
  for (const app of ['staff', 'wiki']) await type('new', `hive:app remove ${app} --yes`)
  await t.resolves(until('their end', async () => !/(staff|wiki)\./.test(await type('new', 'vm list'))))
})

addDataSteps('0.1.5')
