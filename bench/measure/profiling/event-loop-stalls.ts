/**
 * Module that is preloaded into an agent (`node --import`), and blocks its event loop now and then, as a garbage
 * collection or a slow synchronous call does.
 *
 * Each stall takes between a tenth of HIVEMIND_STALL_MS and all of it; there are about HIVEMIND_STALLS per minute.
 */
import { fileURLToPath } from 'node:url'

/** Path of this file, for `--import`. */
export const STALLS_MODULE = fileURLToPath(import.meta.url)

const longestMs = Number(process.env['HIVEMIND_STALL_MS'])
const pauseMs = 60_000 / Number(process.env['HIVEMIND_STALLS'])

function stall(): void {
  const until = performance.now() + longestMs * (0.1 + 0.9 * Math.random())
  while (performance.now() < until);
  next()
}

/** There is always a pause between two stalls, so that they do not become one long stall. */
const next = (): unknown => setTimeout(stall, pauseMs * (0.25 + 1.5 * Math.random())).unref()

// Other programs inherit this environment too, such as the command line. Only the agent has the word `run`.
if (longestMs > 0 && process.argv.includes('run')) next()
