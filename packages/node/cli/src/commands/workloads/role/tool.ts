/** Runs the tool of `@hivemind/role` that creates and tests roles, in a process of its own. */
import { spawn } from 'node:child_process'
import { mkdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import { temporaryDirectory } from '@hivemind/command'
import { namesTarball } from '../../../roles/source.ts'

/** Output that was written last may be read after the exit. */
const LAST_OUTPUT_MS = 200

/**
 * Run the tool.
 *
 * @param variables - added to its environment
 * @throws {HivemindError} the error of the tool
 */
export async function roleTool<Result>(words: readonly string[], variables: NodeJS.ProcessEnv = {}): Promise<Result> {
  const tool = fileURLToPath(import.meta.resolve('@hivemind/role/tool'))
  const child = spawn(process.execPath, [...process.execArgv, tool, ...words], {
    env: { ...process.env, ...variables },
    stdio: ['ignore', 'pipe', 'inherit']
  })
  let text = ''
  child.stdout.on('data', chunk => {
    text += String(chunk)
  })
  const code = await new Promise<number | null>(resolve => {
    // A process that the role started may keep the output open after the tool has exited.
    child.on('close', resolve).on('exit', code => {
      setTimeout(resolve, LAST_OUTPUT_MS, code)
    })
  })
  child.stdout.destroy()
  const last = text.trimEnd().split('\n').at(-1) ?? ''
  const result = parsed(last) as Result | ErrorDetails | null
  if (result === null) throw new Error(`the role exited with code ${code} and returned no result`)
  if (isError(result)) throw new HivemindError(result)
  return result
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

const isError = (value: unknown): value is ErrorDetails =>
  typeof (value as ErrorDetails).code === 'string' && typeof (value as ErrorDetails).exit === 'number'

export interface RoleTestResult {
  readonly name: string
  readonly version: string
  readonly undeclared: readonly string[]
  /** The consumers for which no sample has an event. */
  readonly untested: readonly string[]
  /** The files that look like tests, but were not run. */
  readonly ignoredTests: readonly string[]
  readonly findings: ReadonlyArray<{
    readonly check: string
    readonly sample: number
    readonly ok: boolean
    readonly reason: string
    readonly details?: string
  }>
}

export async function testRole(path: string): Promise<RoleTestResult> {
  const directory = temporaryDirectory('role', dirname(path))
  try {
    const code = namesTarball(path) ? await unpack(path, join(directory, 'code')) : path
    return await roleTool<RoleTestResult>(['test', code], { TMPDIR: directory })
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Unpack what the nodes would get of a tarball, after the same checks. @returns the directory */
async function unpack(tarball: string, directory: string): Promise<string> {
  const [{ packTarball }, { extract }] = await Promise.all([import('../../../roles/pack-role.ts'), import('tar')])
  const { archive } = await packTarball(tarball)
  mkdirSync(directory)
  await extract({ input: archive, cwd: directory, strict: true, preserveOwner: false })
  return directory
}

export interface ScaffoldResult {
  readonly name: string
  readonly directory: string
  readonly files: readonly string[]
}
