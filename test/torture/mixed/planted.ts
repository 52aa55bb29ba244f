/**
 * A bug in the product for each law, with steps that must expose it. They show that the mixed run can fail.
 *
 * Builds and runs a scratch copy; the checkout is never changed.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Cleanup, runSystem } from '../../rig/index.ts'
import { applyMutant, type Mutation, pathOf } from '../../rig/repository.ts'

export interface PlantedBug extends Mutation {
  readonly law: number
  readonly steps: readonly string[]
}

export const PLANTED_BUGS: readonly PlantedBug[] = [
  {
    law: 1,
    id: 'agent-single-report-dropped',
    bug: 'a problem is listed only if it is reported twice',
    file: 'monitoring/merge.ts',
    text: 'sorted.slice(0, 1)',
    becomes: 'sorted.slice(1, 2)',
    steps: ['fault power b', 'wait 75']
  },
  {
    law: 2,
    id: 'role-deployer-useless-remedy',
    bug: 'the remedy of a failed release does not end the problem',
    file: 'problem-types.ts',
    text: "'and run: ', hivemind`apply`",
    becomes: "'and run: ', hivemind`app list`",
    steps: ['apply broken', 'wait 25', 'settle']
  },
  {
    law: 3,
    id: 'role-deployer-scale-ignored',
    bug: 'the number of app scale is stored, and not used',
    file: 'state/applications.ts',
    text: 'ownValue(app.scale, name) ?? replicas',
    becomes: 'replicas',
    steps: ['scale 3']
  },
  {
    law: 4,
    id: 'role-deployer-backup-seems-new',
    bug: 'a restore names the present as the time of its backup',
    file: 'orders/restore.ts',
    text: 'at: new Date(backup.at)',
    becomes: 'at: new Date()',
    steps: ['backup', 'wait 5', 'restore']
  },
  {
    law: 5,
    id: 'agent-holder-without-quorum',
    bug: 'a holder that is cut off keeps its role',
    file: 'roles/roles.ts',
    text: 'leaseMs: this.#leases.untilMs(role), degraded',
    becomes: 'leaseMs: Infinity, degraded: false',
    steps: ['fault partition holder', 'wait 30']
  },
  {
    law: 6,
    id: 'role-deployer-host-name-forgotten',
    bug: 'each replica of a database gets a new host name',
    file: 'rollout/services/replica-set.ts',
    text: 'hostNames.next().value',
    becomes: 'undefined',
    steps: ['restart db', 'wait 5']
  },
  {
    law: 7,
    id: 'role-deployer-new-route-open',
    bug: 'a new path of a site does not inherit its password',
    file: 'rollout/resources/release-access.ts',
    text: 'this.#fromOthers(service, ingress)',
    becomes: '{ access: OPEN_ACCESS }',
    steps: ['close', 'apply paths']
  }
]

const CHECKOUT = join(import.meta.dirname, '../../..')
/** The copy of `npm run mutants` only links its dependencies, with which the compiler cannot build. */
const COPIED = ['*.json', 'examples', 'node_modules', 'packages', 'packaging', 'proto', 'scripts', 'test']

type Say = (line: string) => void

/** A bug, the run that must find it, and the line that this run then prints. */
export interface Trial extends Mutation {
  /** @param root - of the scratch copy. @returns the options of `torture` */
  readonly prepare: (root: string) => readonly string[]
  readonly finding: RegExp
}

export const trialOf = (bug: PlantedBug): Trial => ({
  ...bug,
  bug: `law ${bug.law}: ${bug.bug}`,
  finding: new RegExp(`^VIOLATION of law ${bug.law} `),
  prepare(root) {
    writeFileSync(join(root, 'steps.txt'), bug.steps.join('\n'))
    return ['--mixed', '--steps', 'steps.txt']
  }
})

async function isFound(say: Say, cleanup: Cleanup, root: string, { prepare, finding }: Trial): Promise<boolean> {
  const words = ['--conditions=hivemind-src', 'test/torture/main.ts', ...prepare(root)]
  const child = spawn(process.execPath, words, { cwd: root, stdio: ['ignore', 'pipe', 'inherit'] })
  cleanup.add(() => child.kill())
  let isBroken = false
  createInterface({ input: child.stdout }).on('line', line => {
    if (!line.startsWith(' ')) say(`  ${line}`)
    if (isBroken || !finding.test(line)) return
    isBroken = true
    child.kill()
  })
  await once(child, 'close')
  return isBroken
}

/** @returns how many bugs were not found */
export async function torturePlanted(say: Say, bugs: readonly Trial[]): Promise<number> {
  const cleanup = new Cleanup()
  let missed = 0
  try {
    const root = mkdtempSync(join(tmpdir(), 'hivemind-mutants-'))
    cleanup.add(() => rmSync(root, { recursive: true, force: true }))
    runSystem('cp', '--archive', ...globSync(COPIED, { cwd: CHECKOUT }).map(name => join(CHECKOUT, name)), root)
    for (const bug of bugs) {
      const path = join(root, pathOf(bug))
      const sound = readFileSync(path, 'utf8')
      writeFileSync(path, applyMutant(bug, sound))
      const wasFound = await isFound(say, cleanup, root, bug)
      writeFileSync(path, sound)
      say(`${bug.bug}: ${wasFound ? 'found' : 'NOT FOUND'}`)
      if (!wasFound) missed++
    }
    return missed
  } finally {
    cleanup.run()
  }
}
