/** Follows the links of problems in the console of a real agent, with Chromium. */
import type { Browser, Page } from 'playwright-core'
import { hrefOfProblem } from '../../packages/node/ui/src/model/address.ts'
import { button, heading, text, Visitor } from '../rig/clients/visitor.ts'
import { type Site, startCommand, until } from '../rig/index.ts'
import { openBrowser } from '../rig/programs/browser.ts'
import type { Raised } from './case.ts'

export class Links {
  readonly #browser: Browser
  readonly #address: string

  private constructor(browser: Browser, address: string) {
    this.#browser = browser
    this.#address = address
  }

  /** `hivemind ui` ends with the network of the site. */
  static async open(site: Site): Promise<Links> {
    const { written } = startCommand(['ui', '--data-dir', site.a.dataDir])
    const address = await until('the link of hivemind ui', async () => /^http:\S+(?=\n)/m.exec(written())?.[0])
    return new Links(await openBrowser(), address)
  }

  /**
   * The console gets these problems as its list, since the agents lack the computed ones. All other answers are real.
   *
   * @returns what went wrong
   */
  async follow(problems: readonly Raised[]): Promise<readonly string[]> {
    const visitor = await Visitor.of(this.#browser)
    const page = await visitor.openOther()
    page.on('pageerror', error => visitor.faults.push(String(error.stack)))
    const items = problems.map(one => ({
      role: '',
      severity: 'warning',
      nodes: [],
      nodeCount: 0,
      ...one,
      since: new Date().toISOString()
    }))
    await page.route(
      ({ pathname }) => pathname === '/v1/problems',
      async route => await route.fulfill({ json: { kind: 'ProblemList', items, complete: true, meta: {} } })
    )
    await page.goto(this.#address)
    await heading(page, 'Overview').waitFor()
    for (const [href, own] of Map.groupBy(problems, hrefOfProblem))
      await visit(page, href, own).catch((error: Error) => visitor.faults.push(`${href}: ${error.message}`))
    return await visitor.leave()
  }

  async close(): Promise<void> {
    await this.#browser.close()
  }
}

/** @throws unless the page finds its object, and shows the problems */
async function visit(page: Page, href: string, problems: readonly Raised[]): Promise<void> {
  await page.evaluate(`new Promise(resolve => {
    addEventListener('hashchange', () => requestAnimationFrame(resolve), { once: true })
    location.hash = ${JSON.stringify(href)}
  })`)
  const missing = text(page, 'This does not exist')
  const more = button(page.locator('ul.items'), 'Show more').first()
  for (const { cause } of problems) {
    await until(cause, async () => {
      if ((await text(page, cause).or(page.getByTitle(cause)).or(missing).count()) > 0) return true
      if ((await more.count()) > 0) await more.click()
      return false
    })
  }
  // A card may wait long for a dead node. Whether the object exists is known when the page around it has loaded.
  await page.locator('main [aria-busy=true]:not(.card *)').first().waitFor({ state: 'detached' })
  if ((await missing.count()) > 0) throw new Error('the link is dead')
}
