/** Asks nginx what it accepts: its version, whether a configuration passes `nginx -t`, and which routes do not. */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { run, runSync } from '@hivemind/system'
import { FILES, NGINX } from './files.ts'

const TEST_MS = 60_000

/** What `nginx -v` prints; empty while nginx is not installed. */
export const installedVersion = (): string =>
  existsSync(NGINX) ? runSync(NGINX, ['-v'], { timeoutMs: TEST_MS }).stderr : ''

/** The directive came with nginx 1.25.1. */
export function hasHttp2Directive (versionText: string): boolean {
  const [major = 0, minor = 0, patch = 0] = versionText.match(/\d+/g)?.map(Number) ?? []
  return (major - 1 || minor - 25 || patch - 1) >= 0
}

/** @returns why nginx refuses a configuration, or null */
export async function testConfig (text: string, file: string = FILES.next): Promise<string | null> {
  writeFileSync(file, text, { mode: 0o600 })
  try {
    await run(NGINX, ['-t', '-q', '-p', '.', '-c', file, '-e', 'stderr'], { timeoutMs: TEST_MS })
    return null
  } catch (error) {
    const { stderr = '', message } = error as Error & { readonly stderr?: string }
    const [, reason] = /\[emerg\] (?:\d+#\d+: )?(.*?)(?: in \.?\/?\S+:\d+)?$/m.exec(stderr) ?? []
    return (reason ?? (stderr.trim() || message)).slice(0, 300)
  } finally { rmSync(file, { force: true }) }
}

/**
 * Find what a test refuses, by halves. Pure, apart from the test.
 *
 * @returns the reasons by item
 * @throws when it refuses even nothing
 */
export async function findRefused<Item> (
  items: readonly Item[], test: (items: readonly Item[]) => Promise<string | null>
): Promise<ReadonlyMap<Item, string>> {
  const refused = new Map<Item, string>()
  const problem = await test(items)
  if (problem === null) return refused
  const without = items.length === 0 ? problem : await test([])
  if (without !== null) throw new Error(`nginx refuses its configuration without any routes: ${without}`)
  await halve(items, problem)
  return refused

  async function halve (some: readonly Item[], reason: string): Promise<void> {
    const [only] = some
    if (only !== undefined && some.length === 1) return void refused.set(only, reason)
    const middle = some.length >> 1
    for (const half of [some.slice(0, middle), some.slice(middle)]) {
      const problem = await test(half)
      if (problem !== null) await halve(half, problem)
    }
  }
}
