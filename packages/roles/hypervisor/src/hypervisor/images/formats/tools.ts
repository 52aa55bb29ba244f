/** Runs the programs that images need. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { lastLines, quoteOutput } from '@hivemind/system'

const PACKAGES = { 'qemu-img': 'qemu-utils', tar: 'tar', xz: 'xz-utils', bzip2: 'bzip2' } as const

export interface ToolOptions {
  readonly signal: AbortSignal
  /** File descriptor that gets the program's stdout. */
  readonly output?: number
  readonly onText?: (text: string) => void
  /** Exit codes that are no failure; by default 0. */
  readonly good?: readonly number[]
}

export const missingProgram = (program: keyof typeof PACKAGES): Error =>
  new Error(`${program} is not installed on this node; in Debian and Ubuntu: apt install ${PACKAGES[program]}`)

/** @throws with the program's stderr when it fails, or with the package to install when it is missing */
export async function runTool(
  program: keyof typeof PACKAGES,
  args: readonly string[],
  { signal, output, onText, good = [0] }: ToolOptions
): Promise<void> {
  const child = spawn(program, args, {
    stdio: ['ignore', output ?? 'pipe', 'pipe'],
    signal,
    env: { ...process.env, LC_ALL: 'C' }
  })
  let stderr = ''
  child.stderr?.on('data', (chunk: Buffer) => {
    stderr = lastLines(stderr + chunk.toString())
  })
  child.stdout?.on('data', (chunk: Buffer) => {
    onText?.(chunk.toString())
  })
  try {
    const [code] = (await once(child, 'close')) as [number | null]
    if (code === null || !good.includes(code))
      throw new Error(`${program} failed${code === null ? '' : ` with exit code ${code}`}: ${quoteOutput(stderr)}`)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    throw missingProgram(program)
  }
}
