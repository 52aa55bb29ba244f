/**
 * Runs a Node program in a scratch copy and kills it when it prints nothing for too long.
 *
 * Starts child processes, each in its own process group, and kills only those.
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export interface ChildResult {
  /** `hung`: killed because it printed nothing for too long. */
  readonly outcome: 'passed' | 'failed' | 'hung'
  readonly lines: readonly string[]
  readonly ms: number
}

/** V8's old-space limit: ends a bug that allocates without bound. */
const HEAP_MEGABYTES = 1_024

/** Process groups of running children. */
const running = new Set<number>()

/** Kill every child. Ctrl-C does not reach their process groups. */
export function endChildren(): void {
  for (const group of running) process.kill(-group, 'SIGKILL')
}

/** @param silentMs - longest allowed time between two lines of output */
export async function runNode(root: string, words: readonly string[], silentMs: number): Promise<ChildResult> {
  const startedMs = performance.now()
  const loader = '--import=./scripts/testing/loader.ts'
  const flags = ['--conditions=hivemind-src', `--max-old-space-size=${HEAP_MEGABYTES}`, loader]
  const child = spawn(process.execPath, [...flags, ...words], {
    cwd: root,
    env: { ...process.env, TAP_BAIL: '1', TAP_TIMEOUT: '240', NODE_COMPILE_CACHE: join(root, '.compiled') },
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true
  })
  const { pid } = child
  if (pid !== undefined) running.add(pid)
  let hung = false
  const timer = setTimeout(() => {
    hung = true
    if (pid !== undefined && running.has(pid)) process.kill(-pid, 'SIGKILL')
  }, silentMs)
  const ended = new Promise<number | null>((resolve, reject) => {
    child.once('error', reject)
    child.once('close', resolve)
  })
  const lines: string[] = []
  for await (const line of createInterface({ input: child.stdout })) {
    lines.push(line)
    timer.refresh()
  }
  const code = await ended
  if (pid !== undefined) running.delete(pid)
  clearTimeout(timer)
  return { outcome: hung ? 'hung' : code === 0 ? 'passed' : 'failed', lines, ms: performance.now() - startedMs }
}
