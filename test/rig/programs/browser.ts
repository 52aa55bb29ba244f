/** Debian's Chromium, driven by playwright-core. It reaches servers on 127.0.0.x, and nothing else. */
import { existsSync } from 'node:fs'
import { type Browser, chromium } from 'playwright-core'

const CHROMIUM = '/usr/bin/chromium'

/** Why tests with a browser are skipped; false if they can run. */
export const NO_BROWSER: string | false = existsSync(CHROMIUM) ? false : 'needs the package chromium'

export const openBrowser = async (): Promise<Browser> =>
  await chromium.launch({
    executablePath: CHROMIUM,
    timeout: 0,
    args: [
      // Only names for tests resolve, and no other address, so neither a page nor the browser finds another host.
      '--host-resolver-rules=MAP *.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.*',
      '--no-proxy-server',
      // These save processes and CPU.
      '--disable-gpu',
      '--disable-software-rasterizer',
      '--process-per-site'
    ]
  })
