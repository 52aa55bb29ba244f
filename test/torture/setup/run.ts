/** `setup` and `upgrade run` on machines that boot systemd and sshd. Each part gets new machines. */
import { existsSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { prepareContainers } from '../../rig/hosts/container.ts'
import { ROOT } from '../../rig/hosts/installation.ts'
import { SshMachines } from '../../rig/hosts/ssh-machines.ts'
import { enterOwnNetwork, runSystem } from '../../rig/index.ts'
import { type OldRelease, oldRelease, RELEASES } from '../../rig/old-release.ts'
import { Internet } from '../../rig/programs/internet.ts'
import { siteRoot } from './machines.ts'
import { cutEachStep, type Part, passFirewalls, setUpMixed, upgradeUnderLoad } from './parts.ts'

const PARTS: Readonly<Record<string, Part>> = {
  mixed: setUpMixed,
  cuts: cutEachStep,
  upgrade: upgradeUnderLoad,
  firewalls: passFirewalls
}

function previousRelease(): OldRelease {
  const release = oldRelease(RELEASES['0.1.8'])
  if (release === null) throw new Error('the history of this checkout does not reach back to 0.1.8')
  const node = join(release.root, 'node_modules/node')
  if (!existsSync(node)) symlinkSync(join(ROOT, 'node_modules/node'), node) // Its package contains Node.
  return release
}

/** Download all that is needed, and then leave the network of this machine. */
export function prepareSetupTorture(): void {
  for (const suite of ['bookworm', 'trixie'] as const) {
    const problem = prepareContainers(suite)
    if (problem !== false) throw new Error(problem)
    siteRoot(suite)
  }
  previousRelease()
  enterOwnNetwork()
}

/** @returns how many parts have failed */
export async function tortureSetup(say: (line: string) => void, wanted: string): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'hm-'))
  const built = new Map<string, string>()
  const packageOf = (root = ROOT): string => {
    const printed = built.get(root) ?? runSystem(process.execPath, join(root, 'scripts/package.ts'), '--to', folder)
    built.set(root, printed)
    return /.*\.deb$/m.exec(printed)?.[0] ?? ''
  }
  const internet = new Internet(folder)
  let failures = 0
  try {
    await internet.start()
    await internet.offerImages('nginx:alpine')
    for (const name of wanted === 'all' ? Object.keys(PARTS) : wanted.split(',')) {
      const part = PARTS[name]
      if (part === undefined) throw new Error(`there is no part "${name}"`)
      const machines = new SshMachines()
      const surroundings = { trusted: internet.trusted, packageOf, previous: previousRelease() }
      await part(machines, { ...surroundings, say: line => say(`${name}: ${line}`) }).then(
        () => say(`${name}: passed`),
        (error: unknown) => {
          failures++
          say(`${name}: FAILED: ${inspect(error)}`)
        }
      )
      await machines.remove()
    }
  } finally {
    await internet.stop()
    rmSync(folder, { recursive: true, force: true })
  }
  return failures
}
