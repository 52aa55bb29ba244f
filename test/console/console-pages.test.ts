/**
 * Goal: each page of the console is usable in a large cluster, also with a keyboard, on a phone and in the dark.
 * Method: Chromium and axe-core. console/large-cluster.ts says what is real and what is made up. The time of each page
 * until its data is drawn is printed: from a click, and for the largest ones also from the start of the console.
 *
 * Roles: all.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { photograph } from '../rig/clients/visitor.ts'
import { expectOk, Site } from '../rig/index.ts'
import { NO_BROWSER, openBrowser } from '../rig/programs/browser.ts'
import { endPrograms, stopBalancers } from '../rig/steps/balancers.ts'
import { addMadeUp, fillCluster, GUESTS, guestName, ROUTE } from './large-cluster.ts'
import { DESKTOP, goTo, PHONE, timeOfDrawing, violationsInBothThemes } from './page-checks.ts'

const BUNDLE = join(import.meta.dirname, '../..', 'packages', 'node', 'ui', 'bundle')

/** Each address, and what it shows only when its data is there. */
const PAGES: Readonly<Record<string, string>> = {
  '': '.comb a',
  problems: '.items',
  nodes: 'table[aria-label="500 nodes"]',
  'nodes/a': 'dd code',
  applications: 'table[aria-label="1 application"]',
  'applications/shop': 'canvas',
  'applications/shop/logs': 'pre',
  'applications/shop/releases': '.items code',
  'applications/shop/jobs': '.items code',
  'applications/shop/data': '.empty',
  'applications/shop/variables': '.items code',
  guests: 'table[aria-label="5,000 guests"]',
  [`guests/${guestName(1)}`]: '.facts',
  traffic: 'canvas',
  [`traffic/${ROUTE}`]: 'table[aria-label="1 difference"]',
  services: 'table',
  roles: 'table',
  'roles/nginx': 'table',
  pools: 'canvas',
  'pools/web': 'canvas',
  users: 'table[aria-label="5,000 users"] .meter',
  'users/user-1': '.facts .meter',
  'log?object=user/user-1': '.story'
}
const LARGEST = ['', 'nodes', 'guests', 'users']

const site = new Site()
t.teardown(() => stopBalancers(site))
site.cleanup.add(() => endPrograms(site))

t.test('the console has less than 200 KB, compressed', async t => {
  const bytes = readdirSync(BUNDLE).reduce((sum, name) => sum + gzipSync(readFileSync(join(BUNDLE, name))).length, 0)
  t.ok(bytes < 200_000, `${bytes} bytes`)
})

t.test('pages', { skip: NO_BROWSER }, async t => {
  const agent = await site.init('a')
  await agent.client.call('https-set', { body: { on: true, listen: '127.0.0.1:0' } }, { deadlineMs: 60_000 })
  const person = expectOk(await site.a.try('person add ann --permission admin -o json'))
  const {
    item: { link }
  } = JSON.parse(person.stdout) as { readonly item: { readonly link: string } }
  const browser = await openBrowser()
  t.teardown(() => browser.close())
  const page = await browser.newPage({ ignoreHTTPSErrors: true, viewport: DESKTOP })
  page.setDefaultTimeout(180_000)
  const { origin } = new URL(link)
  const faults: string[] = []
  page.on('pageerror', error => faults.push(String(error.stack)))
  page.on('request', request => {
    if (!request.url().startsWith(origin)) faults.push(`it asks for ${request.url()}`)
  })
  const open = async (address: string): Promise<number> => await goTo(page, address)
  const drawn = async (selector: string): Promise<number> => await timeOfDrawing(page, selector)

  await t.test('the page for signing in is accessible', async t => {
    await page.goto(origin)
    await drawn('form')
    t.same(await violationsInBothThemes(page), [])
  })

  await t.test('without its role, a page has the command that gets it', async t => {
    await page.goto(link)
    await drawn('nav')
    for (const [address, command] of Object.entries({
      applications: 'apply',
      guests: 'role enable hypervisor',
      traffic: 'role enable nginx',
      pools: 'role enable fleet',
      users: 'role enable ssh-proxy'
    })) {
      await open(address)
      await page.getByText(`hivemind ${command}`).waitFor()
    }
    t.same(await violationsInBothThemes(page), [])
  })

  await open('nowhere') // It reads next to nothing meanwhile.
  await fillCluster(site, agent)
  await addMadeUp(page, agent)

  await t.test('each page draws its data, and is accessible in both themes', async t => {
    for (const address of LARGEST) {
      await page.goto(`${origin}/ui/?load-${address}#/${address}`) // Another query loads it anew.
      t.comment(`${await drawn(PAGES[address]!)} ms to load #/${address}`)
    }
    await page.goto(`${origin}/ui/#/nowhere`)
    for (const [address, selector] of Object.entries(PAGES)) {
      const clickedMs = await open(address)
      t.comment(`${(await drawn(selector)) - clickedMs} ms to go to #/${address}`)
      t.same(await violationsInBothThemes(page), [], `#/${address}`)
    }
  })

  await t.test('on a phone, no page is wider than the screen', async t => {
    await page.setViewportSize(PHONE)
    for (const [address, selector] of Object.entries(PAGES)) {
      await open(address)
      await drawn(selector)
      t.equal(await page.evaluate('document.documentElement.scrollWidth'), PHONE.width, `#/${address}`)
      await photograph(page, `phone-${address.replace(/\W/g, '-')}`)
    }
    await page.setViewportSize(DESKTOP)
  })

  await t.test('a long list has few rows in the page, and scrolls to its last one', async t => {
    await open('guests')
    await page.getByRole('link', { name: guestName(0), exact: true }).focus()
    await page.keyboard.press('End')
    await page.getByRole('link', { name: guestName(GUESTS - 1) }).waitFor()
    t.ok((await page.locator('tr').count()) < 60)
  })

  await t.test('the keyboard alone finds a user and disables her, after a question with the command', async t => {
    await open('users')
    await drawn('table')
    await page.keyboard.press('/')
    await page.keyboard.type('user-4711')
    await drawn('table[aria-label="1 user"]')
    t.match(page.url(), /#\/users\?filter=user-4711$/)
    await page.getByRole('link', { name: 'user-4711' }).press('Enter')
    await page.locator('button:enabled', { hasText: 'Disable' }).press('Enter')
    await drawn('dialog input:focus')
    await page.keyboard.type("she's left")
    await page.getByText(String.raw`hivemind user disable user-4711 --reason 'she'\''s left'`).waitFor()
    await drawn('dialog [type=submit][aria-disabled=false]')
    t.same(await violationsInBothThemes(page), [])
    await page.keyboard.press('Enter')
    await page.getByRole('button', { name: 'Enable', exact: true }).waitFor()
    const { item } = await agent.client.call('resource-show', { params: { name: 'user/user-4711' } })
    t.match(item.definition, { enabled: false, reason: "she's left" })
  })

  t.same(faults, [], 'no script has failed, and no other host was asked')
})
