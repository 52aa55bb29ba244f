/**
 * The one way in which a test waits. It is for reads only: a command returns when its effect holds, so a test types it
 * once, as a user's script does.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { setTimeout as delay } from 'node:timers/promises'

type Sighting<Found> = Found | null | false | undefined
type Look<Found> = () => Sighting<Found> | Promise<Sighting<Found>>

/** Benches measure how long they wait, while test files share the processor with others. */
const IS_IN_SUITE = process.env['TAP_JOB_ID'] !== undefined

/** Follows each look to its commands, because several waits may run side by side. */
const waits = new AsyncLocalStorage<{ command: string }>()

/** Remember a command with its output, for the error of the `until` whose look has run it. */
export function noteCommand(text: string): void {
  const wait = waits.getStore()
  if (wait !== undefined) wait.command = `\nits last command: ${text.slice(0, 4_000)}`
}

/** Looks take processor time from what they wait for: a third of a core, and a tenth once a test has waited long. */
function pauseMs(lookMs: number, waitedMs: number): number {
  const patientMs = IS_IN_SUITE ? Math.min(10 * lookMs, waitedMs / 10) : 0
  return Math.min(1_000, Math.max(IS_IN_SUITE ? 10 : 20, Math.min(2 * lookMs, waitedMs / 2), patientMs))
}

/**
 * Look until something is found. The deadline is generous: it only limits broken tests.
 *
 * @throws {Error} at the deadline, with what was awaited (or the code of the look), its last error and last command
 */
export async function until<Found>(
  ...given: readonly [look: Look<Found>] | readonly [what: string, look: Look<Found>, deadlineMs?: number | undefined]
): Promise<Found> {
  const [what, look, deadlineMs = 180_000] = given.length === 1 ? [String(given[0]), given[0]] : given
  const startMs = performance.now()
  let last: unknown = 'the condition never held'
  const wait = { command: '' }
  while (performance.now() < startMs + deadlineMs) {
    const lookedMs = performance.now()
    try {
      const found = await waits.run(wait, look)
      if (found !== null && found !== false && found !== undefined) return found
    } catch (error) {
      last = error
    }
    await delay(pauseMs(performance.now() - lookedMs, performance.now() - startMs))
  }
  const reason = `${String(last).slice(0, 500)}${wait.command}`
  throw new Error(`timed out after ${deadlineMs} ms: ${what}: ${reason}`, { cause: last })
}
