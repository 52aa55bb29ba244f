/**
 * Goal: an operator finds and repairs a hung application, a bad release and a full node in the console alone, and a
 * viewer can do none of it. Method: commands cause each incident on the members `b` and `c`. Chromium reaches the voter
 * `a` through an nginx that serves it below a path. With `SCREENSHOTS=FOLDER`, it saves what the operator sees.
 *
 * Roles: all.
 */
import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { get } from 'node:http'
import type { Browser, Locator, Page } from 'playwright-core'
import t from 'tap'
import { HOST, IMAGE, writeImage } from '../../packages/tools/lab/src/demos/shop.ts'
import {
  button,
  confirm,
  heading,
  menu,
  openTab,
  photograph,
  show,
  statusFrom,
  text,
  Visitor
} from '../rig/clients/visitor.ts'
import { enterOwnNetwork, expectOk, freePort, until } from '../rig/index.ts'
import { NO_BROWSER, openBrowser } from '../rig/programs/browser.ts'
import { applyFile, appSite, appStatus, appsUnavailable, containersOf } from '../rig/steps/applications.ts'

const skip = NO_BROWSER || appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t, own: 'a' })
const visitors: Visitor[] = []
let browser: Browser
let proxy: string
/** That of the operator. */
let page: Page
let customers: NodeJS.Timeout | undefined

/** @param status - of its cart, which its health check does not try */
async function apply(status: number, { hasLimit } = { hasLimit: true }): Promise<void> {
  const script = `trap 'exit 0' TERM; busybox mkdir -p /site/cgi-bin; echo shop > /site/index.html
    printf '#!/bin/sh\\necho HTTP/1.0 ${status} Cart; echo; echo cart ${status} >&2' > /site/cgi-bin/cart
    busybox chmod +x /site/cgi-bin/cart; echo the shop opens; httpd -f -p 8000 -h /site & echo $$! > /pid; wait`
  const small = { image: IMAGE, storage_opt: { size: '64M' }, mem_limit: hasLimit ? '32M' : undefined }
  const web = {
    ...small,
    command: ['sh', '-c', script],
    deploy: { placement: { constraints: ['node.labels.disk == ssd'] } },
    restart: 'no', // Otherwise it would be healed before anybody looks.
    healthcheck: { test: 'busybox wget -qO- 127.0.0.1:8000', interval: '2s', timeout: '5s', retries: 2 },
    'x-hivemind': { route: HOST, port: 8000 }
  }
  const report = { ...small, command: ['sh', '-c', 'echo 7 orders'], 'x-hivemind': { schedule: '0 3 29 2 *' } }
  const file = site.path('compose.yaml')
  writeFileSync(file, JSON.stringify({ name: 'shop', services: { web, report } }))
  expectOk(await applyFile(site, file, ['--yes']))
}

/** @returns the status; 0 without an answer */
const buy = async (): Promise<number> =>
  await new Promise(resolve => {
    const request = { host: site.network.ip('b'), path: '/cgi-bin/cart', headers: { host: HOST }, agent: false }
    get({ ...request, signal: AbortSignal.timeout(5_000) }, answer => resolve(answer.resume().statusCode ?? 0)).on(
      'error',
      () => resolve(0)
    )
  })

/** With the `location` of the manual. It ends with the network of this test. @returns the address of the console */
async function startProxy(agent: string): Promise<string> {
  const port = await freePort()
  const file = site.path('proxy.conf')
  const folders = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(name => `${name}_temp_path proxy-${name};`)
  writeFileSync(
    file,
    `daemon off; master_process off; pid proxy.pid; events {}
    http { access_log off; ${folders.join(' ')}
      server { listen 127.0.0.1:${port}; location /hive/ { proxy_pass ${agent}/; } } }`
  )
  spawn('/usr/sbin/nginx', ['-p', site.directory, '-c', file, '-e', 'stderr'], { stdio: 'ignore' }).unref()
  const address = `http://127.0.0.1:${port}/hive/`
  return await until('the proxy', async () => (await fetch(address, { method: 'HEAD' })).ok && address)
}

async function signIn(name: string, permission: string): Promise<Page> {
  const { item } = await site.json('person add', name, '--permission', permission)
  const visitor = await Visitor.of(browser)
  visitors.push(visitor)
  const tab = await visitor.open(proxy + new URL(item.link).hash)
  await tab.setViewportSize({ width: 1_360, height: 1_160 })
  await heading(tab, 'Overview').waitFor()
  return tab
}

const link = (within: Page | Locator, name: string): Locator => within.getByRole('link', { name, exact: true }).first()
const card = (title: string): Locator =>
  page.locator('section', { has: page.getByRole('heading', { name: title, exact: true }) })
const problem = (cause: RegExp): Locator => page.locator('.problem', { hasText: cause }).first()
const criticalVerdict = (): Locator => page.getByRole('banner').getByText('critical')

async function openMenu(section: string): Promise<void> {
  await menu(page).getByRole('link', { name: section }).click()
  await heading(page, section).waitFor()
}

t.before(async () => {
  const { client } = await site.init('a')
  for (const name of ['b', 'c']) await site.join(name, 'a')
  const body = { on: true, listen: '127.0.0.1:0' }
  proxy = await startProxy((await client.call('https-set', { body }, { deadlineMs: 60_000 })).item.url)
  await site.run('node tag b disk=ssd')
  await site.run('role enable hypervisor --on b,c --set reservedMiB=0')
  await site.run('role enable nginx --on b')
  await site.run('image import', IMAGE, await writeImage(site.directory))
  await apply(200)
  browser = await openBrowser()
  page = await signIn('otto', 'operator')
  customers = setInterval(buy, 250)
})
t.afterEach(async t => {
  if (!t.passing()) await photograph(page, t.name)
})
t.teardown(async () => {
  clearInterval(customers)
  await browser?.close()
})

t.test('logs can be paused, searched and copied while they grow, and a job can be run', async t => {
  await openMenu('Applications')
  await link(page, 'shop').click()
  await text(page, /CPU \d+% · memory [\d.]+ .iB · disk [\d.]+ .iB/).waitFor()
  await photograph(page, 'application')
  await openTab(page, 'Logs')
  const lines = card('Logs').locator('pre')
  await lines.getByText('cart 200').waitFor()
  await button(page, 'Pause').click()
  const paused = (await lines.textContent()) ?? ''
  await page.waitForResponse(
    async answer =>
      answer.url().includes('hypervisor/asks/app-logs') &&
      answer.ok() &&
      (await answer.json()).item.answer.length > paused.split('\n').length
  )
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write'])
  await page.getByLabel('Search the logs').fill('OPENS')
  await button(page, 'Copy the lines').click()
  await button(page, 'Copied').waitFor()
  t.match(await page.evaluate('navigator.clipboard.readText()'), /^[^\n]* the shop opens$/)
  await page.getByLabel('Search the logs').fill('')
  t.equal(await lines.textContent(), paused)
  await button(page, 'Follow').click()
  await until('more lines', async () => (await lines.textContent()) !== paused)

  await openTab(page, 'Jobs')
  await confirm(page, 'Run now')
  await card('Runs').getByText('succeeded').waitFor()
  await link(page, 'report 1').click()
  await lines.getByText(/^\S+ +shop.report.run-1 +7 orders$/).waitFor()
})

t.test('a question cannot be confirmed before the dry run of its present value has answered', async t => {
  await openTab(page, 'Overview')
  await button(page, 'Scale').click()
  const dialog = page.getByRole('dialog')
  await button(dialog, 'Scale').click({ trial: true })
  const gate = Promise.withResolvers<void>()
  const dryRuns: unknown[] = []
  await page.route('**/asks/app-scale', async route => {
    dryRuns.push(route.request().postDataJSON().dryRun)
    await gate.promise
    await route.continue()
  })
  await dialog.getByLabel('Replicas').fill('0')
  await dialog.getByLabel('Replicas').press('Enter')
  await until('the dry run', async () => dryRuns.length > 0)
  t.ok(await button(dialog, 'Scale').isDisabled())
  gate.resolve()
  await button(dialog, 'Scale').click({ trial: true })
  t.strictSame(dryRuns, [true])
  await page.unrouteAll()

  await dialog.getByLabel('Replicas').fill('999999')
  await button(dialog, 'Scale').click()
  t.match(await dialog.getByRole('alert').textContent(), /^(Too big|Expected)/, 'a refusal names no path of the input')
  await button(dialog, 'Cancel').click()
})

t.test('an operator finds a hung application, and restarts it', async t => {
  const hang = 'read pid < /pid; kill -STOP $pid'
  await site.a.run('app exec shop web -- sh -c', hang)
  await openMenu('Traffic')
  await link(page, `${HOST}/`).click()
  await card('Instances').getByText('failing').waitFor()
  await text(page, /Outage from .* until now/).waitFor()
  await criticalVerdict().waitFor()
  await photograph(page, 'hung-route')
  await openMenu('Overview')
  const missing = problem(/0 of 1 replicas work/)
  await button(missing, 'Restart').waitFor()
  await page.locator('.effects').getByText('the route has no instance').waitFor()
  await photograph(page, 'hung-overview')
  await link(missing, 'application shop/web').click()
  await card('Services').waitFor()
  await text(page, 'Release 1 is deployed, but the application has a critical problem.').waitFor()
  await card('Why').locator('.story').first().waitFor()
  await card('Problems').getByText('It causes 2 more problems').waitFor()
  await photograph(page, 'hung-application')
  t.equal(await page.getByRole('main').getByText('its health check fails').count(), 1, 'the cause is told once')
  await button(missing, 'Copy hivemind app restart shop web').click()
  await button(missing, 'Copied').waitFor()
  t.equal(await page.evaluate('navigator.clipboard.readText()'), 'hivemind app restart shop web')
  await confirm(missing, 'Restart')
  await text(page, 'Release 2 serves.').waitFor()
  await criticalVerdict().waitFor({ state: 'detached' })
  await t.resolves(until('a sale', async () => (await buy()) === 200))
  await openMenu('Problems')
  await card('Ended in the last week').getByText(HOST).first().waitFor()
  await photograph(page, 'problems')
})

t.test('an operator finds a bad release, and rolls it back', async t => {
  clearInterval(customers) // A release that fails under traffic is rolled back by itself.
  await apply(500)
  customers = setInterval(buy, 250)
  await openMenu('Overview')
  await criticalVerdict().waitFor()
  await button(problem(/status 500/), 'Roll back').waitFor()
  t.match(await site.run('problems'), /status 500\n +\S+ Release 3 was applied .* hivemind app rollback shop 2\. See/)
  await link(problem(/status 500/), `route ${HOST}`).click()
  await link(page.locator('.page-head'), 'application shop').click()
  await openTab(page, 'Logs')
  await card('Logs').getByText('cart 500').waitFor()
  await text(page, 'Release 3 is deployed, but the application has a critical problem.').waitFor()
  await photograph(page, 'bad-release')
  await confirm(page, 'Roll back')
  await text(page, 'Release 4 serves.').waitFor()
  await t.resolves(until('a sale', async () => (await buy()) === 200))
  await photograph(page, 'rolled-back')
  await criticalVerdict().waitFor({ state: 'detached' })
  clearInterval(customers)
})

t.test('an operator finds that a node is too full for another replica, and mutes that', async t => {
  await apply(200, { hasLimit: false }) // With a limit that cannot fit, the order itself would be refused.
  await until('the end of earlier replicas', async () => containersOf(site, 'b').length === 1)
  const freeMiB = await until('their memory to be free, and the new one measured', async () => {
    const [{ memoryMiB, freeMemoryMiB }] = (await site.json('vm nodes')).items
    return memoryMiB - freeMemoryMiB < 32 && Number(freeMemoryMiB)
  })
  const command = JSON.stringify(['sh', '-c', "trap 'exit 0' TERM; httpd -f & wait"])
  await site.run(
    'vm define archive --driver container --image',
    IMAGE,
    '--command',
    command,
    '--memory',
    `${freeMiB - 16}M`,
    '--disk',
    '16M',
    '--hint',
    'b'
  )
  await site.run('vm start archive')
  await openTab(page, 'Overview')
  await confirm(page, 'Scale', { Replicas: '2' })
  await openMenu('Overview')
  const noRoom = problem(/has no node.*memory/)
  await noRoom.waitFor()
  await photograph(page, 'full-overview')
  await confirm(noRoom, 'Mute', { Reason: 'making room' })
  await noRoom.getByText(/Muted until .* making room/).waitFor()
  t.match(await site.run('problems'), 'making room')
  await confirm(noRoom, 'Unmute')
  await button(noRoom, 'Mute').waitFor()
})

t.test('a viewer sees no button, and can call none', async t => {
  const tab = await signIn('vera', 'viewer')
  const actions = tab.locator('main button:not(.plain, th *, .choice *)')
  for (const [view, shown] of Object.entries({
    problems: /has no node/,
    'applications/shop': /Reached at/,
    'guests/archive': /Only operators can see logs/,
    'applications/shop/jobs': /next run/,
    'applications/shop/releases': /retired/,
    'applications/shop/variables': /No variable is stored/,
    'nodes/b': /Reserved by guests/
  })) {
    await show(tab, view)
    await text(tab, shown).waitFor()
    if (view === 'problems') await text(tab, /^needs an (operator|admin)$/).waitFor()
    // By then, the agent has also said what she may do.
    await tab.waitForResponse('**/v1/status')
    t.same(await actions.allInnerTexts(), [], view)
  }
  const {
    items: [{ role = '', type = '', object = '' } = {}]
  } = await site.a.client.call('problem-list')
  const deployer = 'roles/hivemind-deployer/asks'
  const placement = 'roles/placement/asks'
  for (const [path, body] of Object.entries({
    [`${deployer}/app-restart`]: { input: { name: 'shop' } },
    [`${deployer}/app-rollback`]: { input: { name: 'shop' } },
    [`${deployer}/app-scale`]: { input: { name: 'shop', replicas: { web: 0 } } },
    [`${deployer}/app-trigger`]: { input: { name: 'shop', service: 'report' } },
    [`${deployer}/app-cancel`]: { input: { name: 'shop', service: 'report', run: 1 } },
    ...Object.fromEntries(
      ['start', 'stop', 'shutdown', 'reboot', 'migrate'].map(verb => [
        `${placement}/vm-${verb}`,
        { input: { names: ['archive'] } }
      ])
    ),
    'problems/mute': { role, type, object, forMs: 60_000, reason: 'quiet' },
    'problems/unmute': { role, type, object }
  }))
    t.equal(await statusFrom(tab, 'POST', `/v1/${path}`, body), 403, path)
  await tab.close()
})

t.test('the operator moves a guest off the full node, and can stop and start it', async t => {
  await openMenu('Nodes')
  const full = page.getByRole('row').filter({ hasText: /\d+%\d+%\d+%.*\d MiB free/ })
  await full.waitFor()
  await photograph(page, 'full-nodes')
  await link(full, 'b').click()
  await card('Last hour').locator('canvas').waitFor()
  await photograph(page, 'full-node')
  await link(card('Guests').getByRole('row').filter({ hasText: 'GiB' }), 'archive').click()
  await card('Last hour').locator('canvas').nth(1).waitFor()
  await photograph(page, 'guest')
  await confirm(page, 'Move')
  await link(card('Container'), 'c').waitFor()
  await until('two replicas', async () =>
    (await appStatus(site, 'shop')).services.some(({ service, ready }) => service === 'web' && ready === 2)
  )
  for (const [state, action] of [
    ['running', 'Stop'],
    ['stopped', 'Start']
  ] as const) {
    await page.locator('.page-head').getByText(state).waitFor()
    await confirm(page, action)
  }
  await page.locator('.page-head').getByText('running').waitFor()
  t.equal(containersOf(site, 'c').length, 1)
})

t.test('the menu has roles and services, and no section without content', async t => {
  await openMenu('Services')
  await photograph(page, 'services')
  await page.getByRole('row').filter({ hasText: '2 of 2 passing' }).getByRole('link').click()
  await page.getByRole('table', { name: '2 instances' }).waitFor()
  t.match(await site.run('service list'), /^b +\S*shop.*8000.*passing/m, 'the command lists them too')
  await openMenu('Roles')
  await photograph(page, 'roles')
  await link(page, 'hypervisor').click()
  await page.getByRole('table', { name: '2 nodes' }).waitFor()
  await photograph(page, 'role')
  t.notMatch(await menu(page).textContent(), /Pools|Users/)
})

t.test('the log names a node that was removed', async t => {
  await site.join('client', 'a')
  await site.run('node tag client spare=yes')
  await site.a.client.call('member-remove', { params: { name: 'client' } }, { deadlineMs: 60_000 })
  await openMenu('Log')
  for (const deed of ['removed', 'tagged']) await text(page, `node client was ${deed}`).waitFor()
  for (const visitor of visitors) t.same(await visitor.leave(), [], 'no violation, reload or foreign request')
})
