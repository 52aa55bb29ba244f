/** What each page of the console is checked for: how soon it is drawn, and whether it is accessible. */
import axe from 'axe-core'
import type { Page } from 'playwright-core'

const COLOUR_RULES = ['color-contrast', 'link-in-text-block']
export const DESKTOP = { width: 1280, height: 800 }
export const PHONE = { width: 360, height: 740 }

/** Follow a link, and wait until the page before is gone. @returns the time of the click, on the page's clock */
export const goTo = async (page: Page, address: string): Promise<number> =>
  await page.evaluate(`new Promise(resolve => {
  const clickedMs = Math.round(performance.now())
  addEventListener('hashchange', () => setTimeout(resolve, 0, clickedMs), { once: true })
  location.hash = '#/${address}'
})`)

/** Wait until an element is there and nothing is loading. @returns milliseconds since the page began to load */
export async function timeOfDrawing(page: Page, selector: string): Promise<number> {
  const loaded = `body:not(:has([aria-busy])) ${selector}`
  // A locator looks only now and then, but it gives up in the end.
  const [ms] = await Promise.all([
    page.evaluate<number>(`new Promise(resolve => {
    const look = () => document.querySelector('${loaded}') ? resolve(performance.now()) : requestAnimationFrame(look)
    look()
  })`),
    page.locator(loaded).first().waitFor({ state: 'attached' })
  ])
  return Math.round(ms)
}

/** Rules that are broken seriously, each with the first element that does it. */
export async function violationsInBothThemes(page: Page): Promise<readonly string[]> {
  if ((await page.evaluate('typeof axe')) === 'undefined') await page.evaluate(axe.source)
  const found: axe.Result[] = []
  for (const colorScheme of ['dark', 'light'] as const) {
    await page.emulateMedia({ colorScheme })
    await page.locator(`html[style*=${colorScheme}]`).waitFor()
    // The themes differ only in colours.
    const rules = colorScheme === 'dark' && { runOnly: COLOUR_RULES }
    const options = { resultTypes: ['violations'], preload: false, ...rules }
    found.push(
      ...(await page.evaluate<axe.Result[]>(`axe.run(${JSON.stringify(options)}).then(all => all.violations)`))
    )
  }
  return found
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(({ id, nodes: [first] }) => `${id}: ${first?.html} ${first?.failureSummary}`)
}
