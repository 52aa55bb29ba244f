/**
 * The program behind `hivemind role scaffold` and `hivemind role test`. It prints one JSON value.
 *
 * The command line starts it as a process of its own, which keeps a role's code out of the caller.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { type ErrorDetails, EXIT, HivemindError } from '@hivemind/base'
import { disagreementsIn } from './definition/disagreements.ts'
import { varyingDefaultIn } from './definition/varying-defaults.ts'
import { errorOf } from './errors.ts'
import { type Finding, failedCheck } from './failures/finding.ts'
import { ignoredTests, runOwnTests } from './failures/own-tests.ts'
import { undeclaredIn } from './runner/ask-checks.ts'
import { loadRole, provideSdk } from './runner/module-loader.ts'
import { scaffold } from './scaffold/scaffold.ts'
import { packSdk, sdkFileName } from './scaffold/sdk-package.ts'
import { conform, untestedConsumers } from './suite.ts'

const NAME = /^[a-z][a-z0-9-]{0,30}$/

function writeScaffold(name: string, directory: string): object | ErrorDetails {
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

async function testRole(path: string): Promise<object | ErrorDetails> {
  provideSdk()
  const role = await loadRole(path)
  if ('code' in role) return role
  // A role that writes to relative paths writes into this temporary directory.
  const directory = mkdtempSync(join(tmpdir(), 'hivemind-role-'))
  process.chdir(directory)
  try {
    const { name, version, holders, degraded } = role.manifest
    const unhandled = collectUnhandled()
    const findings = [...(await conform(role)), ...unhandled, ...runOwnTests(path)]
    const flaw = await varyingDefaultIn(role)
    if (flaw !== undefined)
      findings.push({ check: 'its defaults are constant', sample: 0, ok: false, reason: flaw, details: flaw })
    for (const { type, problem } of disagreementsIn(role)) {
      const check = `it can read every ${type} that the cluster accepts`
      findings.push({ check, sample: 0, ok: false, reason: problem, details: problem })
    }
    return {
      name,
      version,
      holders,
      degraded,
      findings,
      undeclared: undeclaredIn(role),
      untested: untestedConsumers(role),
      ignoredTests: ignoredTests(path)
    }
  } catch (error) {
    process.removeAllListeners('uncaughtException') // This one is not the role's.
    throw error
  } finally {
    process.chdir('/')
    rmSync(directory, { recursive: true, force: true })
  }
}

/** Such an error would end the role's process on a node. Here the checks go on, and it becomes a finding. */
function collectUnhandled(): readonly Finding[] {
  const findings: Finding[] = []
  process.on('uncaughtException', error => {
    if (findings.length === 0) findings.push(failedCheck('it leaves no error unhandled', 0, error))
  })
  return findings
}

const [command = '', operand = '', directory = ''] = process.argv.slice(2)
const result =
  command === 'scaffold' ? writeScaffold(operand, resolve(directory || operand)) : await testRole(resolve(operand))
process.stdout.write(`${JSON.stringify(result)}\n`, () => process.exit('code' in result ? EXIT.failure : EXIT.ok))
