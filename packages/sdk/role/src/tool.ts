/**
 * The program behind `hivemind role scaffold` and `hivemind role test`. It prints one JSON value.
 *
 * The command line starts it as a process of its own, which keeps a role's code out of the caller.
 */
import { type SpawnSyncOptions, spawnSync } from 'node:child_process'
import {
  closeSync, existsSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { type ErrorDetails, EXIT, HivemindError } from '@hivemind/base'
import { errorOf } from './errors.ts'
import { undeclaredIn } from './runner/ask-checks.ts'
import { loadRole, provideSdk } from './runner/module-loader.ts'
import { scaffold } from './scaffold/scaffold.ts'
import { packSdk, sdkFileName } from './scaffold/sdk-package.ts'
import { conform, type Finding } from './suite.ts'

/** Time limit of one test file. */
const TEST_MS = 60_000
const NAME = /^[a-z][a-z0-9-]{0,30}$/

function writeScaffold (name: string, directory: string): object | ErrorDetails {
  if (!NAME.test(name)) {
    const expected = 'expected up to 31 lower-case letters, digits and dashes'
    return errorOf('HIVE_ROLE_MANIFEST', `"${name}" is not a valid name; ${expected}`)
  }
  if (existsSync(directory) && readdirSync(directory).length > 0) {
    return errorOf('HIVE_ROLE_LOAD', `${directory} is not empty`, { hint: 'Choose another directory with --dir.' })
  }
  const sdk = `sdk/${sdkFileName()}`
  const files = scaffold(name, sdk)
  try {
    packSdk(join(directory, sdk))
  } catch (error) {
    if (error instanceof HivemindError) return error.details
    throw error
  }
  for (const [path, text] of Object.entries(files)) writeFileSync(join(directory, path), text)
  return { name, directory, files: [...Object.keys(files), sdk] }
}

async function testRole (path: string): Promise<object | ErrorDetails> {
  provideSdk()
  const role = await loadRole(path)
  if ('code' in role) return role
  // A role that writes to relative paths writes into this temporary directory.
  const directory = mkdtempSync(join(tmpdir(), 'hivemind-role-'))
  process.chdir(directory)
  try {
    const { name, version, holders, degraded } = role.manifest
    const findings = [...await conform(role), ...runOwnTests(path)]
    return { name, version, holders, degraded, findings, undeclared: undeclaredIn(role) }
  } finally {
    process.chdir('/')
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Run the role's own test files with the test runner of Node. */
function runOwnTests (path: string): readonly Finding[] {
  if (!statSync(path).isDirectory()) return []
  return readdirSync(path).filter(name => /\.test\.[jt]s$/.test(name)).map((name): Finding => {
    const sdk = import.meta.resolve(import.meta.url.endsWith('.ts') ? './provide-sdk.ts' : './provide-sdk.js')
    const args = [...process.execArgv, '--import', sdk, join(path, name)]
    const { status, output } = runToEnd(args)
    return { check: name, sample: 0, ok: status === 0, reason: status === 0 ? '' : output.trim().slice(-2_000) }
  })
}

/**
 * Run Node, and end what it leaves behind. Its output goes to a file, since spawnSync would wait for all processes that
 * have a pipe open.
 */
function runToEnd (args: readonly string[]): { readonly status: number | null, readonly output: string } {
  const file = openSync('test-output.log', 'w+')
  try {
    const options = { stdio: ['ignore', file, file], detached: true, timeout: TEST_MS, killSignal: 'SIGKILL' }
    const { status, pid } = spawnSync(process.execPath, args, options as SpawnSyncOptions)
    try { process.kill(-pid, 'SIGKILL') } catch { /* Nothing is left. */ }
    return { status, output: readFileSync('test-output.log', 'utf8') }
  } finally { closeSync(file) }
}

const [command = '', operand = '', directory = ''] = process.argv.slice(2)
const result = command === 'scaffold'
  ? writeScaffold(operand, resolve(directory || operand))
  : await testRole(resolve(operand))
process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit('code' in result ? EXIT.failure : EXIT.ok))
