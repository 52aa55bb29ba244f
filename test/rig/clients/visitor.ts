/** A person with a browser profile of their own, and what their pages did that the console must never do. */
import { join } from 'node:path'
import type { Browser, BrowserContext, Locator, Page } from 'playwright-core'

/** It only ends broken tests. */
const WAIT_MS = 180_000
const VIOLATION = 'violation of the policy:'
const REPORT_VIOLATIONS = `addEventListener('securitypolicyviolation',
  event => console.error(${JSON.stringify(VIOLATION)}, event.violatedDirective, event.blockedURI))`

export class Visitor {
  readonly #context: BrowserContext
  /** Violations of the policy, uncaught errors, dialogs, reloads, and requests to other hosts. */
  readonly faults: string[] = []
  /** The streams of changes that are open, in all tabs. */
  readonly streams = new Set<unknown>()

  private constructor(context: BrowserContext) {
    this.#context = context
  }

  static async of(browser: Browser): Promise<Visitor> {
    const context = await browser.newContext({ ignoreHTTPSErrors: true, reducedMotion: 'reduce' })
    context.setDefaultTimeout(WAIT_MS)
    await context.addInitScript(REPORT_VIOLATIONS)
    return new Visitor(context)
  }

  /** A tab with the console. */
  async open(address: string): Promise<Page> {
    const page = await this.openOther()
    const { origin } = new URL(address)
    const { faults, streams } = this
    page.on('console', message => {
      if (message.text().startsWith(VIOLATION)) faults.push(message.text())
    })
    page.on('pageerror', error => faults.push(String(error.stack)))
    page.on('dialog', dialog => {
      faults.push(`dialog: ${dialog.message()}`)
      void dialog.dismiss()
    })
    page.on('request', request => {
      const url = new URL(request.url())
      if (url.origin !== origin) faults.push(`request to ${url}`)
      if (url.pathname !== '/v1/changes') return
      streams.add(request)
      page.once('close', () => streams.delete(request))
    })
    page.on('requestfinished', request => streams.delete(request))
    page.on('requestfailed', request => streams.delete(request))
    await page.goto(address)
    page.on('load', () => faults.push(`${page.url()} was loaded again`))
    return page
  }

  /** A tab for another site. */
  async openOther(): Promise<Page> {
    return await this.#context.newPage()
  }

  async cookies(): Promise<readonly unknown[]> {
    return await this.#context.cookies()
  }

  /** @returns the faults */
  async leave(): Promise<readonly string[]> {
    await this.#context.close()
    return this.faults
  }
}

/** Go to another view, as a link does. */
export async function show(page: Page, view: string): Promise<void> {
  await page.evaluate(`location.hash = ${JSON.stringify(`#/${view}`)}`)
}

export const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true })
export const heading = (page: Page, name: string): Locator => page.getByRole('heading', { level: 1, name })
export const text = (page: Page, wanted: string | RegExp): Locator => page.getByRole('main').getByText(wanted).first()
export const banner = (page: Page, wanted: RegExp): Locator => page.getByRole('status').filter({ hasText: wanted })
export const menu = (page: Page): Locator => page.getByRole('navigation', { name: 'Sections' })

/** Go to a tab of an application, with the keyboard. */
export async function openTab(page: Page, name: string): Promise<void> {
  const tab = page.getByRole('navigation', { name: 'Application' }).getByRole('link', { name })
  await tab.press('Enter')
  await tab.and(page.locator('[aria-current=page]')).waitFor()
}

/** Save a picture of the page, if `SCREENSHOTS` names a folder. */
export async function photograph(page: Page, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS']
  if (folder === undefined) return
  await page.locator('main:not(:has([aria-busy]))').waitFor()
  await page.evaluate('scrollTo(0, 0)')
  await page.screenshot({ path: join(folder, `${name}.png`) })
}

/** Click the button of an action, fill in the fields of its question by their labels, and confirm it. */
export async function confirm(within: Page | Locator, action: string, fields = {}): Promise<void> {
  const opener = button(within, action)
  await opener.click()
  const dialog = opener.page().getByRole('dialog')
  for (const [label, value] of Object.entries<string>(fields)) await dialog.getByLabel(label).fill(value)
  await button(dialog, action).click()
  await dialog.waitFor({ state: 'detached' })
}

/** The path below which a proxy serves the agent. */
const baseOf = (page: Page): string => new URL('..', page.url()).pathname.slice(0, -1)

/** The access token of the session. */
export const tokenOf = async (page: Page): Promise<string> =>
  String(await page.evaluate(`localStorage.getItem('hivemind-session${baseOf(page)}')`))

/** Call the API from the page with its session, as a script in the browser's tools could. @returns the status */
export async function statusFrom(page: Page, method: string, path: string, body?: object): Promise<number> {
  const headers = { authorization: `Bearer ${await tokenOf(page)}`, 'content-type': 'application/json' }
  const init = { method, headers, ...(body === undefined ? {} : { body: JSON.stringify(body) }) }
  const address = baseOf(page) + path
  return await page.evaluate(async ({ address, init }) => (await fetch(address, init)).status, { address, init })
}
