/** Delays or fails the syncs of a running agent, with strace. */
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { until } from '../until.ts'

export const takes = (ms: number): string => `delay_enter=${ms * 1_000}`
export const HANGS = takes(600_000)
export const FAILS = 'error=EIO'

/** Change all further syncs. @returns a function that ends the fault */
export async function spoilSyncs(
  t: { teardown(undo: () => unknown): void },
  pid: number,
  fault: string
): Promise<() => void> {
  const calls = 'fsync,fdatasync'
  const words = ['-f', '-qq', '-o', '/dev/null', '-p', `${pid}`]
  words.push('-e', `trace=${calls}`, '-e', `inject=${calls}:${fault}`)
  const strace = spawn('strace', words, { stdio: 'ignore' })
  const end = (): void => void strace.kill('SIGKILL')
  t.teardown(end)
  const isTraced = (thread: string): boolean =>
    !/^TracerPid:\s+0$/m.test(readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8'))
  await until('strace to attach', async () => readdirSync(`/proc/${pid}/task`).every(isTraced))
  return end
}
