/**
 * Goal: with only a deployer's token, a developer finds an error in the logs, changes a variable and rolls back, and
 * the console neither asks for nor offers anything that the agent refuses. Method: Chromium on the host of the voter
 * `a`, through its HTTPS port; a member `b` runs the containers. With `SCREENSHOTS=FOLDER`, it saves each tab.
 *
 * Roles: all.
 */
import { writeFileSync } from 'node:fs'
import type { Browser, Locator, Page } from 'playwright-core'
import t from 'tap'
import { HOST, IMAGE, writeImage } from '../../packages/tools/lab/src/demos/shop.ts'
import { button, confirm, heading, menu, openTab, photograph, show, text, Visitor } from '../rig/clients/visitor.ts'
import { enterOwnNetwork, expectOk } from '../rig/index.ts'
import { NO_BROWSER, openBrowser } from '../rig/programs/browser.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = NO_BROWSER || appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const OLD_KEY = 'sk_expired'
const NEW_KEY = 'sk_live/4711'
const SMALL = { image: IMAGE, storage_opt: { size: '64M' }, mem_limit: '32M' }
const JOB = { ...SMALL, command: ['sh', '-c', 'echo 7 orders'], 'x-hivemind': { schedule: '0 3 29 2 *' } }

const site = appSite({ t, own: 'a' })
const refused: string[] = []
const answers: Array<Promise<string>> = []
let browser: Browser
let visitor: Visitor
let page: Page

async function deploy(compose: object, reason: string): Promise<void> {
  const file = site.path('compose.yaml')
  writeFileSync(file, JSON.stringify(compose))
  expectOk(await applyFile(site, file, ['--yes', '--reason', reason]))
}

function shop(version: number): object {
  const script = `trap 'exit 0' TERM; echo the shop opens
    case $$PAY_KEY in ?k_live/4711) echo version ${version} takes payments;; *) echo ERROR: PAY_KEY has expired;; esac
    echo listening on port 8000; httpd -f -p 8000 & wait`
  const web = {
    ...SMALL,
    command: ['sh', '-c', script],
    environment: { PAY_KEY: '$PAY_KEY' },
    volumes: ['orders:/orders'],
    'x-hivemind': { route: HOST, port: 8000 }
  }
  return { name: 'shop', services: { web, report: JOB }, volumes: { orders: { 'x-hivemind': { size: '64M' } } } }
}

const item = (start: string): Locator => page.getByRole('listitem').filter({ hasText: new RegExp(`^${start}`) })
const logs = (): Locator => page.locator('pre')

async function waitForRelease(release: number): Promise<void> {
  await page
    .locator('.page-head', { hasText: `Release ${release} serves.` })
    .getByText('settled')
    .waitFor()
}

t.before(async () => {
  const { client } = await site.init('a')
  await site.join('b', 'a')
  const body = { on: true, listen: '127.0.0.1:0' }
  const { url } = (await client.call('https-set', { body }, { deadlineMs: 60_000 })).item
  await site.run('role enable hypervisor --on b --set reservedMiB=0')
  await site.run('role enable nginx --on b')
  await site.run('image import', IMAGE, await writeImage(site.directory))
  await site.a.run('app env set shop PAY_KEY --yes', { input: OLD_KEY })
  await deploy(shop(1), 'Open the shop')
  await deploy(shop(2), 'Redesign the cart')
  const { sha256 } = (await site.json('image show', IMAGE)).item
  const report = { ...JOB, image: `${IMAGE}@sha256:${sha256}`, privileged: true }
  await deploy({ name: 'vpn', services: { report } }, 'Only for admins')
  const token = await site.run(
    'access-token create dev --permission deployer --accept unprotects:nodes --apps shop,vpn --hosts',
    HOST,
    '--grant',
    'images'
  )
  browser = await openBrowser()
  visitor = await Visitor.of(browser)
  page = await visitor.open(url)
  page.on('response', answer => {
    if (answer.status() === 403) refused.push(answer.url())
    if (answer.url().includes('/asks/')) answers.push(answer.text().catch(() => ''))
  })
  await page.getByLabel('Login link or access token').fill(token)
  await button(page, 'Sign in').click()
})
t.afterEach(async t => {
  if (!t.passing()) await photograph(page, t.name)
})
t.teardown(async () => await browser?.close())

t.test('the console opens on the applications of the token', async t => {
  await page.getByRole('table', { name: '2 applications' }).waitFor()
  t.same((await menu(page).textContent())?.match(/[A-Z][a-z]+/g), ['Applications', 'Problems'])
  await photograph(page, 'applications')
  await page.getByRole('link', { name: 'shop', exact: true }).click()
  await text(page, 'ordered release 2 of app/shop: Redesign the cart.').waitFor()
})

t.test('a developer finds an error in the logs with the keyboard, and can share the address', async t => {
  await openTab(page, 'Logs')
  await logs().getByText('listening').waitFor()
  await photograph(page, 'logs')
  await page.keyboard.type('/error')
  await text(page, '1 of 3 lines').waitFor()
  t.match(await logs().textContent(), /^\S+ +shop\.web\.\S+ +ERROR: PAY_KEY has expired$/)
  t.equal(new URL(page.url()).hash, '#/applications/shop/logs?search=error')
})

t.test('a developer changes a variable, and adds and removes another', async t => {
  await openTab(page, 'Variables')
  await confirm(item('PAY_KEY'), 'Change', { Value: `${NEW_KEY}\n`, Reason: 'Rotate the key' })
  await waitForRelease(3)
  await button(page, 'Set variable').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('Name').fill('MAIL KEY')
  await dialog.getByLabel('Value').fill('hunter2')
  await button(dialog, 'Set variable').click()
  t.equal(await dialog.getByRole('alert').textContent(), 'Expected a name such as API_KEY.')
  await photograph(page, 'variables-dialog')
  await dialog.getByLabel('Name').fill('MAIL_KEY')
  await dialog.getByText('hivemind app env set shop MAIL_KEY', { exact: true }).waitFor()
  await button(dialog, 'Set variable').click()
  await item('MAIL_KEY').getByText('Set by the token dev').waitFor()
  await photograph(page, 'variables')
  await confirm(item('MAIL_KEY'), 'Remove')
  await item('MAIL_KEY').waitFor({ state: 'detached' })
  await openTab(page, 'Logs')
  await t.resolves(logs().getByText('version 2 takes payments').waitFor())
})

t.test('a developer rolls back, and the new key stays', async t => {
  await openTab(page, 'Releases')
  t.same(await page.locator('.items p').allInnerTexts(), ['Rotate the key', 'Redesign the cart', 'Open the shop'])
  await confirm(item('Release 1'), 'Roll back')
  await waitForRelease(4)
  await item('Release 4').getByText('Rolled back to release 1 by the token dev').waitFor()
  t.same(await page.locator('.page-head button').allInnerTexts(), ['Restart all'], 'nothing was applied before that')
  await photograph(page, 'releases')
  await openTab(page, 'Logs')
  await logs().getByText('version 1 takes payments').waitFor()
})

t.test('the other tabs work, and link to no page that is closed to the token', async t => {
  await openTab(page, 'Jobs')
  await confirm(page, 'Run now')
  const closed = page.locator('a:not([href^="#/applications"], [href^="#/problems"])')
  for (const [tab, shown] of Object.entries({
    Jobs: 'succeeded',
    Data: 'shop_orders',
    Overview: 'the token dev ordered release 4 of app/shop to roll back.'
  })) {
    await openTab(page, tab)
    await text(page, shown).waitFor()
    t.same(await closed.allInnerTexts(), [], tab)
    await photograph(page, tab.toLowerCase())
  }
})

t.test('an application that is only for admins has no buttons', async t => {
  await show(page, 'applications/vpn/jobs')
  await text(page, 'Only an admin may change this application.').waitFor()
  await text(page, 'next run').waitFor()
  t.same(await page.locator('main button').allInnerTexts(), [])
})

t.test('the console is live, was refused nothing, and has read no value', async t => {
  await show(page, 'nodes')
  await heading(page, 'You do not have access to this page').waitFor()
  await menu(page).getByRole('link', { name: 'Problems' }).click()
  await page.locator('main:not(:has([aria-busy]))').getByText('Present problems').waitFor()
  await photograph(page, 'own-problems')
  t.same([visitor.streams.size, await page.getByRole('status').textContent(), refused], [1, '', []])
  t.same(await visitor.leave(), [], 'no violation, reload or foreign request')
  t.same(
    (await Promise.all(answers)).filter(body => body.includes(OLD_KEY) || body.includes(NEW_KEY)),
    []
  )
})
