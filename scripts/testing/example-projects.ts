/** Copies an example with roles out of the checkout, as a team does, and runs its tests. Needs no registry. */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'

const ROOT = join(import.meta.dirname, '../..')

/** `npm run tidy` reports a file of a project that none of its tests reaches. */
const UNIT_TESTS = {
  accounting: ['examples/accounting/tests/ssh-billing.test.ts'],
  directory: ['test/torture/consumers/directory/tests/directory.test.ts'],
  metering: ['examples/metering/tests/billing.test.ts', 'examples/metering/tests/meter.test.ts'],
  provisioning: ['examples/provisioning/tests/provisioning.test.ts', 'examples/provisioning/tests/node-setup.test.ts'],
  'user-sync': ['examples/user-sync/tests/sign-ups.test.ts']
} as const
type Example = keyof typeof UNIT_TESTS

export const isExample = (name: string): name is Example => Object.hasOwn(UNIT_TESTS, name)

const folderOf = (name: Example): string => join(UNIT_TESTS[name][0], '../..')

/** The links stand in for `npm install`. @returns the folder of the copy */
export function copyExample(name: Example, parent: string): string {
  const copy = join(parent, name)
  cpSync(join(ROOT, folderOf(name)), copy, { recursive: true, filter: path => basename(path) !== 'node_modules' })
  const link = (dependency: string, target: string): void => {
    const path = join(copy, 'node_modules', dependency)
    mkdirSync(dirname(path), { recursive: true })
    symlinkSync(target, path)
  }
  const contract = join(copy, 'contract')
  if (existsSync(contract)) link(`@hivemind/example-${name}`, contract)
  for (const dependency of ['@hivemind/role', 'pg', 'zod']) link(dependency, join(ROOT, 'node_modules', dependency))
  return copy
}

/** @returns the output if a test has failed or none has run; otherwise null */
export function unitTestFailure(name: Example, parent: string, env: NodeJS.ProcessEnv = {}): string | null {
  const copy = copyExample(name, parent)
  const files = UNIT_TESTS[name].map(path => relative(folderOf(name), path))
  const words = ['--conditions=hivemind-src', '--test', '--test-reporter=tap', ...files]
  const { status, stdout, stderr } = spawnSync(process.execPath, words, {
    cwd: copy,
    encoding: 'utf8',
    env: { ...process.env, ...env }
  })
  return status === 0 && /^# pass [1-9]/m.test(stdout) ? null : `${stdout}${stderr}`
}
