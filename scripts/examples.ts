/**
 * `npm run examples`: runs each example against a temporary cluster and compares its output with `*.expected.txt`.
 *
 * --rewrite saves the output instead. Starts real agents in a temporary directory and stops them.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { buildPackages } from './testing/build.ts'

const root = join(import.meta.dirname, '..')
const hivemind = join(root, 'packages', 'node', 'cli', 'bin', 'hivemind.js')
const PROGRAMS = 'examples/programs'
const LAB_MS = 60_000
/** Limit for an example that hangs. One of them starts a cluster of its own. */
const EXAMPLE_MS = 120_000

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { rewrite: { type: 'boolean', default: false } }
})

interface Printed {
  readonly code: number | null
  readonly out: string
  readonly talk: string
}

function run(timeoutMs: number, env: Readonly<Record<string, string>>, ...words: string[]): Printed {
  const { status, stdout, stderr } = spawnSync(process.execPath, words, {
    cwd: root,
    encoding: 'utf8',
    timeout: timeoutMs,
    env: { ...process.env, ...env }
  })
  return { code: status, out: stdout, talk: stderr }
}

/** Start a cluster. @returns the socket of a voter, which may change everything */
function startLab(dir: string): string {
  const { code, out, talk } = run(LAB_MS, {}, hivemind, 'lab', 'up', '--detach', '--dir', dir, '-o', 'json')
  if (code !== 0) throw new Error(`hivemind lab up failed with exit code ${code}:\n${talk}`)
  const { item } = JSON.parse(out) as { item: { agents: ReadonlyArray<{ dataDir: string }> } }
  return `unix://${join(item.agents[0]?.dataDir ?? dir, 'agent.sock')}`
}

/** @returns what is wrong with an example, or undefined */
function tryOut(name: string, addr: string): string | undefined {
  const expectation = join(root, PROGRAMS, name.replace(/\.ts$/, '.expected.txt'))
  const { code, out, talk } = run(EXAMPLE_MS, { HIVEMIND_ADDR: addr }, join(PROGRAMS, name))
  if (code !== 0) return `failed with exit code ${code}\n${out}${talk}`
  if (values.rewrite) writeFileSync(expectation, out)
  const expected = existsSync(expectation) ? readFileSync(expectation, 'utf8') : '(there is no expected output)\n'
  return out === expected ? undefined : `printed\n${out}expected\n${expected}`
}

const names = readdirSync(join(root, PROGRAMS))
  .filter(name => name.endsWith('.ts'))
  .filter(name => positionals.length === 0 || positionals.some(word => name.includes(word)))
  .sort()
buildPackages(root)
const dir = mkdtempSync(join(tmpdir(), 'hivemind-examples-'))
let failed = 0
try {
  const addr = startLab(dir)
  for (const name of names) {
    const problem = tryOut(name, addr)
    console.log(problem === undefined ? `ok   ${name}` : `FAIL ${name} ${problem}`)
    if (problem !== undefined) failed++
  }
} finally {
  run(LAB_MS, {}, hivemind, 'lab', 'down', '--dir', dir)
  rmSync(dir, { recursive: true, force: true })
}
console.log(`${names.length - failed} passed, ${failed} failed`)
process.exitCode = failed > 0 || names.length === 0 ? 1 : 0
