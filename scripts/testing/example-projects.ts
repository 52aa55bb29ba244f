/** Copies an example with roles out of the checkout, as a team does, and runs its tests. Needs no registry. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, symlinkSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'

const ROOT = join(import.meta.dirname, '../..')

/** `npm run tidy` reports a file of an example that none of these reaches. */
const UNIT_TESTS = {
  accounting: ['examples/accounting/tests/billing.test.ts', 'examples/accounting/tests/meter.test.ts'],
  provisioning: ['examples/provisioning/tests/provisioning.test.ts'],
  'user-sync': ['examples/user-sync/tests/user-sync.test.ts']
}
type Example = keyof typeof UNIT_TESTS

/** The links stand in for `npm install`. @returns the folder of the copy */
export function copyExample(name: Example, parent: string): string {
  const copy = join(parent, name)
  cpSync(join(ROOT, 'examples', name), copy, { recursive: true, filter: path => basename(path) !== 'node_modules' })
  const link = (dependency: string, target: string): void => {
    const path = join(copy, 'node_modules', dependency)
    mkdirSync(dirname(path), { recursive: true })
    symlinkSync(target, path)
  }
  link(`@hivemind/example-${name}`, join(copy, 'contract'))
  for (const dependency of ['@hivemind/role', 'pg', 'zod']) link(dependency, join(ROOT, 'node_modules', dependency))
  return copy
}

/** @returns the output if a test has failed or none has run; otherwise null */
export function unitTestFailure(name: Example, parent: string, env: NodeJS.ProcessEnv = {}): string | null {
  const copy = copyExample(name, parent)
  const files = UNIT_TESTS[name].map(path => relative(join('examples', name), path))
  const words = ['--conditions=hivemind-src', '--test', '--test-reporter=tap', ...files]
  const { status, stdout, stderr } = spawnSync(process.execPath, words, {
    cwd: copy,
    encoding: 'utf8',
    env: { ...process.env, ...env }
  })
  return status === 0 && /^# pass [1-9]/m.test(stdout) ? null : `${stdout}${stderr}`
}
