/**
 * Goal: the Events page shows types, consumers and the latest events, follows the log, and keeps payloads as text.
 * Method: Chromium and axe-core, with a real role. The time from a click until the page is drawn is printed for the
 * most types that a cluster can have, for the largest payloads, and during 5,000 appends a second.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { LIMITS } from '@hivemind/base'
import t from 'tap'
import { heading, menu, photograph, show, text, Visitor } from '../rig/clients/visitor.ts'
import { expectOk, Site } from '../rig/index.ts'
import { NO_BROWSER, openBrowser } from '../rig/programs/browser.ts'
import { DESKTOP, goTo, PHONE, timeOfDrawing, violationsInBothThemes } from './page-checks.ts'

const HTML = '<img src=//other.test/x onerror=alert(1)><script>alert(2)</script>'
const SLOW = { deadlineMs: 60_000 }
const TYPES_OF_A_ROLE = 64

const SHOP = `
import { defineEvent, defineRole } from '@hivemind/role'
import { z } from 'zod'
const ordered = defineEvent('shop.ordered', { item: z.string() }, { needs: 'operator' })
export const role = defineRole({
  name: 'shop', version: '1.0.0', holders: 'one', events: [ordered], proposes: { events: [ordered] },
  consumes: {
    orders: {
      events: [ordered],
      apply(events) { if (events.some(({ payload }) => payload.item === 'poison')) throw new Error('no such item') }
    },
    notes: { events: { 'shop.noted': z.unknown() }, apply() {} }
  }
})`

const manyTypes = (name: string, count: number): string => `
import { defineEvent, defineRole } from '@hivemind/role'
import { z } from 'zod'
const fields = { customer: z.string(), cents: z.int(), items: z.array(z.object({ name: z.string() })) }
const events = Array.from({ length: ${count} }, (_, at) => defineEvent('${name}.happened-' + at, fields))
export const role = defineRole({ name: '${name}', version: '1.0.0', holders: 'one', events, reconcile() {} })`

const site = new Site({ t })

async function enable(name: string, code: string, ...words: readonly string[]): Promise<void> {
  const folder = site.path(name)
  mkdirSync(folder)
  writeFileSync(join(folder, 'index.ts'), code)
  await site.a.run('role enable', folder, ...words)
}

t.test('the Events page', { skip: NO_BROWSER }, async t => {
  const { client } = await site.init('a')
  await client.call('https-set', { body: { on: true, listen: '127.0.0.1:0' } }, SLOW)
  const person = expectOk(await site.a.try('person add vera --permission viewer -o json'))
  await enable('shop', SHOP)
  const browser = await openBrowser()
  t.teardown(() => browser.close())
  const visitor = await Visitor.of(browser)
  const page = await visitor.open(JSON.parse(person.stdout).item.link)
  await page.setViewportSize(DESKTOP)
  const order = async (item: string) => (await client.log.append({ type: 'shop.ordered', payload: { item } })).index
  const link = (name: string) => page.getByRole('main').getByRole('link', { name, exact: true }).first()
  const recent = page.locator('.recent-events > li')

  async function printTime(what: string, address: string, selector: string): Promise<void> {
    const clickedMs = await goTo(page, address)
    t.comment(`${(await timeOfDrawing(page, selector)) - clickedMs} ms to go to #/${address} with ${what}`)
  }

  await t.test('lists types with their roles, and shows new events as text without a reload', async t => {
    await menu(page).getByRole('link', { name: 'Events' }).click()
    await text(page, 'No recent events').waitFor()
    const types = page.getByRole('table', { name: '2 types' }).locator('tbody tr')
    await types.first().waitFor()
    t.same(await types.allInnerTexts(), [
      'shop.noted\tnot declared\tevery node and operator\t\tshop',
      'shop.ordered\tshop\toperators, admins, its owner\tshop\tshop'
    ])
    await site.a.run('access-token create form --events shop.viewed,shop.ordered')
    await text(page, 'its owner; the producer token form').waitFor()
    await text(page, 'every node and operator; the producer token form').waitFor()
    await site.a.run('access-token revoke form')
    await order('tea')
    await client.log.append({ type: 'shop.noted', payload: { [HTML]: HTML } })
    await text(page, HTML).waitFor()
    t.same(await recent.locator('code').allInnerTexts(), [JSON.stringify({ [HTML]: HTML }), '{"item":"tea"}'])
    t.equal(await page.locator('main img, main script').count(), 0)
    await text(page, 'Searched the whole log.').waitFor()
  })

  await t.test('a type has its schema, and only its own events and consumers', async t => {
    await link('shop.ordered').click()
    await page.locator('pre', { hasText: '"item"' }).waitFor()
    await page.getByRole('table', { name: '1 consumer' }).waitFor()
    await recent.first().waitFor()
    t.same(await recent.locator('code').allInnerTexts(), ['{"item":"tea"}'])
    await show(page, 'log?object=shop.ordered')
    await text(page, 'These are events of the type').waitFor()
    t.equal(await page.getByText('the log has none').count(), 0)
  })

  await t.test('the entry that blocks a consumer is a link, also in its problem', async t => {
    const index = await order('poison')
    for (const address of ['events', 'roles/shop', 'problems']) {
      await show(page, address)
      await link(`entry ${index}`).click()
      await heading(page, 'Log').waitFor()
      t.match(await page.locator('.entries pre').textContent(), /"item": "poison"/, address)
    }
  })

  await t.test('is accessible in both themes, and fits a phone', async t => {
    for (const address of ['events', 'events/shop.ordered']) {
      await goTo(page, address)
      await timeOfDrawing(page, '.recent-events code')
      t.same(await violationsInBothThemes(page), [], address)
      const name = address.replace(/\W/g, '-')
      for (const colorScheme of ['dark', 'light'] as const) {
        await page.emulateMedia({ colorScheme })
        await photograph(page, `${colorScheme}-${name}`)
      }
      await page.setViewportSize(PHONE)
      t.equal(await page.evaluate('document.documentElement.scrollWidth'), PHONE.width, address)
      await photograph(page, `phone-${name}`)
      await page.setViewportSize(DESKTOP)
    }
  })

  await t.test('shortens the largest payloads', async t => {
    await goTo(page, 'nowhere')
    const payload = '😀'.repeat(255 * 1024)
    for (let count = 0; count < 20; count++) await client.log.append({ type: 'photo.taken', payload }, SLOW)
    await printTime('20 payloads of 1 MiB', 'events', '.recent-events li:nth-child(23)')
    t.match(await recent.locator('code').first().textContent(), /^"(😀){99}…$/u)
  })

  await t.test('shows 50 of a stream of events, and says how far back it has searched', async t => {
    const events = Array.from({ length: 500 }, () => ({ type: 'clock.ticked', payload: 1 }))
    async function stream(batches: number): Promise<void> {
      for (let batch = 0; batch < batches; batch++)
        await Promise.all([client.call('log-append', { body: { events } }, SLOW), pause(100)])
    }
    await goTo(page, 'nowhere')
    await stream(21)
    await Promise.all([stream(30), printTime('5,000 events a second', 'events', '.recent-events li:nth-child(50)')])
    t.equal(await recent.count(), 50)
    await printTime('no event among the last entries', 'events/shop.ordered', '.toolbar a')
    await text(page, 'No recent events').waitFor()
    await text(page, /^Searched entries [\d,]+ to [\d,]+\.$/).waitFor()
    await link('Older entries →').click()
    await text(page, 'event shop.ordered').waitFor()
  })

  await t.test('lists the most types that a cluster can have', async t => {
    await goTo(page, 'nowhere')
    for (let declared = 1; declared < LIMITS.eventTypesMax; declared += TYPES_OF_A_ROLE) {
      const name = `team-${declared}`
      await enable(name, manyTypes(name, Math.min(TYPES_OF_A_ROLE, LIMITS.eventTypesMax - declared)), '-l', 'no=node')
    }
    await printTime('1,024 declared types', 'events', 'table[aria-label="1,025 types"]')
    await page.getByLabel('Filter types').fill('team-65.happened-63')
    t.equal(await page.getByRole('table', { name: '1 type' }).locator('tbody tr').count(), 1)
  })

  t.same(await visitor.leave(), [], 'no violation, reload or foreign request')
})
