/**
 * Asks nginx what it accepts: its version, and whether a configuration passes `nginx -t`. One bad route must not block
 * all others, so the refused routes are found by bisection. They are left out until they change, or a later test
 * accepts them.
 */
import { rmSync, writeFileSync } from 'node:fs'
import { readIfAny, run, runSync } from '@hivemind/system'
import { FILES, NGINX } from '../files.ts'
import type { Route } from '../routes/route.ts'

const TEST_MS = 60_000

/** What `nginx -v` prints; empty while nginx is not installed, or is broken. */
export function installedVersion(): string {
  try {
    return runSync(NGINX, ['-v'], { timeoutMs: TEST_MS }).stderr
  } catch {
    return ''
  }
}

/** The directive came with nginx 1.25.1. */
export function hasHttp2Directive(versionText: string): boolean {
  const [major = 0, minor = 0, patch = 0] = versionText.match(/\d+/g)?.map(Number) ?? []
  return (major - 1 || minor - 25 || patch - 1) >= 0
}

/** @returns why nginx refuses a configuration, or null */
export async function testConfig(text: string, file: string = FILES.next): Promise<string | null> {
  writeFileSync(file, text, { mode: 0o600 })
  try {
    await run(NGINX, ['-t', '-q', '-p', '.', '-c', file, '-e', 'stderr'], { timeoutMs: TEST_MS })
    return null
  } catch (error) {
    const { stderr = '', message } = error as Error & { readonly stderr?: string }
    const [, reason] = /\[emerg\] (?:\d+#\d+: )?(.*?)(?: in \.?\/?\S+:\d+)?$/m.exec(stderr) ?? []
    return (reason ?? (stderr.trim() || message)).slice(0, 300)
  } finally {
    rmSync(file, { force: true })
  }
}

/** @returns why the installed program cannot even load the modules of the configuration, or null */
export async function testModules(file: string): Promise<string | null> {
  const head = readIfAny(FILES.config)?.match(/^load_module .*;$/gm) ?? []
  return await testConfig([...head, `pid ${FILES.pid};`, 'events {}'].join('\n'), file)
}

/**
 * Find the items that make a test fail, by bisection.
 *
 * @returns the reasons by item
 * @throws when the test fails even without any item
 */
export async function findRefused<Item>(
  items: readonly Item[],
  test: (items: readonly Item[]) => Promise<string | null>
): Promise<ReadonlyMap<Item, string>> {
  const refused = new Map<Item, string>()
  const problem = await test(items)
  if (problem === null) return refused
  const without = items.length === 0 ? problem : await test([])
  if (without !== null) throw new Error(`nginx refuses its configuration without any routes: ${without}`)
  await halve(items, problem)
  return refused

  async function halve(some: readonly Item[], reason: string): Promise<void> {
    const [only] = some
    if (only !== undefined && some.length === 1) return void refused.set(only, reason)
    const middle = some.length >> 1
    for (const half of [some.slice(0, middle), some.slice(middle)]) {
      const problem = await test(half)
      if (problem !== null) await halve(half, problem)
    }
  }
}

/** A refused route is tested again after this time, because the cause may be gone, such as a missing file. */
const RETEST_MS = 300_000

export class RefusedRoutes {
  /** Reasons by the text of the route. */
  #reasons: ReadonlyMap<string, string> = new Map()
  #retestMs = 0

  /** Why nginx refuses a route; null when it does not. */
  reason(route: Route): string | null {
    return this.#reasons.size === 0 ? null : (this.#reasons.get(JSON.stringify(route)) ?? null)
  }

  /** Milliseconds until refused routes must be tested again; null when there are none. */
  waitMs(nowMs: number): number | null {
    return this.#reasons.size === 0 ? null : Math.max(0, this.#retestMs - nowMs)
  }

  /**
   * Test routes, without those that were refused a short time ago.
   *
   * @param test - returns why nginx refuses a configuration with some routes
   * @returns whether it refuses any that were tested
   */
  async test(
    routes: readonly Route[],
    test: (routes: readonly Route[]) => Promise<string | null>,
    nowMs: number
  ): Promise<boolean> {
    const left = nowMs >= this.#retestMs ? [] : routes.filter(route => this.reason(route) !== null)
    const tested = left.length === 0 ? routes : routes.filter(route => this.reason(route) === null)
    const refused = await findRefused(tested, test)
    if (left.length === 0) this.#retestMs = nowMs + RETEST_MS
    this.#reasons = new Map([
      ...left.map(route => [JSON.stringify(route), this.reason(route) ?? ''] as const),
      ...[...refused].map(([route, reason]) => [JSON.stringify(route), reason] as const)
    ])
    return refused.size > 0
  }
}
