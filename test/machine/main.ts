/** `npm run test:machine`: the Debian package on machines with a kernel of their own. */
import { existsSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { runSystem, unavailable } from '../rig/cleanup.ts'
import { buildPackages } from '../rig/repository.ts'
import { application } from './application/scenario.ts'
import { checkArm64 } from './arm64/check.ts'
import { prepareImage } from './harness/images.ts'
import { Machine } from './harness/machine.ts'
import type { Given, Scenario } from './harness/scenario.ts'
import { powerCuts } from './power-cuts/scenario.ts'
import { memoryPressure, oneGigabyte, twoGigabytes } from './small-servers/scenario.ts'

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  application,
  '1gb': oneGigabyte,
  '2gb': twoGigabytes,
  pressure: memoryPressure,
  'power-cuts': powerCuts
}

const ROOT = join(import.meta.dirname, '../..')
const FOLDER = join(ROOT, 'tmp/machine')
/** This part needs no machine, and always builds its own package. */
const ARM64 = 'arm64'
const PARTS = Object.entries(SCENARIOS)
  .flatMap(([name, { parts }]) => Object.keys(parts).map(part => `${name}/${part}`))
  .concat(ARM64)
const USAGE = `usage: npm run test:machine -- [SCENARIO | SCENARIO/PART]... [OPTION]...
       npm run test:machine -- --remove
  --keep      leave the machines running, for later parts or for a look inside
  --package   install this Debian package instead of building one
  --seed      for random moments (default: 1)
  --cuts      how often the scenario power-cuts cuts the power (default: 20)
  --remove    turn off the machines of earlier runs, and delete them
parts:\n  ${PARTS.join('\n  ')}`

function refuse(reason: string): never {
  console.error(`${reason}\n${USAGE}`)
  process.exit(2)
}

function readArguments(): { parts: string[]; keeps: boolean; removes: boolean; given: Given } {
  const [flag, text] = [{ type: 'boolean', default: false }, { type: 'string' }] as const
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { keep: flag, remove: flag, package: text, seed: text, cuts: text }
  })
  const parts = positionals.flatMap(word => {
    const named = PARTS.filter(part => `${part}/`.startsWith(`${word}/`))
    return named.length > 0 ? named : refuse(`there is no scenario or part ${word}`)
  })
  const seed = Number(values.seed ?? 1)
  if (!Number.isSafeInteger(seed)) refuse(`--seed takes a whole number, found ${values.seed}`)
  const cuts = Number(values.cuts ?? 20)
  if (!Number.isSafeInteger(cuts) || cuts < 1) refuse(`--cuts takes a positive whole number, found ${values.cuts}`)
  let path = values.package && resolve(values.package)
  if (path !== undefined && !existsSync(path)) refuse(`there is no file ${path}`)
  const debianPackage = (): string => {
    path ??= buildDebianPackage('amd64')
    return path
  }
  const given = { debianPackage, seed, cuts }
  return { parts: parts.length > 0 ? parts : PARTS, keeps: values.keep, removes: values.remove, given }
}

function buildDebianPackage(architecture: string): string {
  const words = [join(ROOT, 'scripts/package.ts'), '--to', join(FOLDER, 'release'), '--only', 'deb']
  return /^\/.*\.deb$/m.exec(runSystem(process.execPath, ...words, '--architecture', architecture))?.[0] ?? ''
}

const machineOf = (name: string, { suite, emulator }: Scenario): Machine =>
  new Machine(join(FOLDER, name), prepareImage(suite), emulator)

/** Run a part, and print and count its result. */
async function passes(part: string, run: () => Promise<void>): Promise<boolean> {
  const startMs = performance.now()
  try {
    await run()
  } catch (error) {
    console.error(`not ok ${part}\n`, error)
    counts.failed++
    return false
  }
  console.log(`ok ${part} (${Math.round((performance.now() - startMs) / 1_000)} s)`)
  counts.passed++
  return true
}

/** It ends at the first part that fails, since the later ones build on it. Only a whole success deletes the disk. */
async function runScenario(name: string, scenario: Scenario): Promise<void> {
  const all = Object.entries(scenario.parts)
  const chosen = all.filter(([part]) => options.parts.includes(`${name}/${part}`))
  if (chosen.length === 0) return
  const machine = machineOf(name, scenario)
  if (chosen[0] === all[0]) await machine.create()
  else if (!machine.exists) refuse(`there is no machine yet; begin with ${name}/${all[0]?.[0]}`)
  turnOff = async () => {
    if (!options.keeps) await machine.cutPower()
  }
  for (const [part, run] of chosen) {
    const hasPassed = await passes(`${name}/${part}`, async () => {
      if (!machine.isOn) await machine.boot()
      await run(machine, options.given)
    })
    if (hasPassed) continue
    console.error(`the machine is in ${machine.folder}`)
    return await turnOff()
  }
  await (chosen.length === all.length && !options.keeps ? machine.remove() : turnOff())
}

let options: ReturnType<typeof readArguments>
try {
  options = readArguments()
} catch (error) {
  refuse(String(error))
}
const problem = process.arch === 'x64' ? unavailable('mmdebstrap', 'qemu-system-x86_64', 'gcc', 'ssh') : 'needs x86-64'
if (problem !== false) refuse(`this test ${problem}`)

const counts = { passed: 0, failed: 0 }
let turnOff = async (): Promise<void> => {}
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => void turnOff().finally(() => process.exit(130)))

if (options.removes) {
  for (const [name, scenario] of Object.entries(SCENARIOS))
    if (existsSync(join(FOLDER, name))) await machineOf(name, scenario).remove()
  rmSync(FOLDER, { recursive: true, force: true })
} else {
  buildPackages(ROOT)
  for (const [name, scenario] of Object.entries(SCENARIOS)) await runScenario(name, scenario)
  if (options.parts.includes(ARM64)) await passes(ARM64, async () => await checkArm64(buildDebianPackage(ARM64)))
  console.log(`${counts.passed} passed, ${counts.failed} failed`)
  process.exitCode = counts.failed === 0 ? 0 : 1
}
