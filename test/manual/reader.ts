/**
 * Types the commands of pages as they stand, on new machines. `PAGE=dns` chooses the session with that page, and
 * `SHOW=1` prints what the commands print. Creates namespaces as root.
 */
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { lacksForRegistry } from '../../packages/roles/hypervisor/test/support/registry.ts'
import { TOKEN } from '../../packages/sdk/clouds/test/fake-provider.ts'
import { patternOf, sectionOf, stepsOf } from '../rig/fixtures/manual-page.ts'
import { enterOwnNetwork, unavailable } from '../rig/index.ts'
import { Internet } from '../rig/programs/internet.ts'
import { appsUnavailable } from '../rig/steps/applications.ts'
import { prepareExample } from './examples/preparation.ts'
import { Machine, reachedBySsh, type Surroundings } from './machine.ts'

const ROOT = join(import.meta.dirname, '../..')
/** What the pages ask the reader to bring. */
const BELONGINGS = { 'hetzner.token': TOKEN }

/** @param page - a path, or `PATH#HEADING` for one section */
function textOf(page: string): string {
  const [path = '', heading] = page.split('#')
  const text = readFileSync(join(ROOT, path), 'utf8')
  return heading === undefined ? text : sectionOf(text, heading)
}

class Session {
  readonly #surroundings: Surroundings
  readonly #machines = new Map<string, Machine>()

  constructor(surroundings: Surroundings) {
    this.#surroundings = surroundings
    const home = join(surroundings.directory, 'home')
    chmodSync(surroundings.directory, 0o755)
    mkdirSync(home, { mode: 0o700 })
    for (const [name, text] of Object.entries(BELONGINGS)) writeFileSync(join(home, name), text)
  }

  #on(name: string): Machine {
    const machine = this.#machines.get(name) ?? new Machine(name, this.#surroundings)
    this.#machines.set(name, machine)
    return machine
  }

  async follow(t: Test, page: string): Promise<void> {
    const preparation = prepareExample(page, join(this.#surroundings.directory, 'home'))
    if (preparation !== null) await this.#on('a').type(preparation)
    let printed = ''
    for (const step of stepsOf(textOf(page))) {
      if (step.type === 'file')
        await this.#on(step.machine).type(`cat > '${step.path}' <<'END OF FILE'\n${step.text}END OF FILE`)
      else if (step.type === 'output') for (const line of step.lines) t.match(printed, patternOf(line), line)
      else {
        for (const name of reachedBySsh(step.code)) await this.#on(name).startSshd()
        printed = await this.#on(step.machine).type(step.code)
        t.pass(`${step.machine}: ${step.code.split('\n')[0]}`)
        if (process.env['SHOW'] === '1') t.comment(`${step.code}\n\n${printed}`)
      }
    }
  }

  journals(): string {
    return [...this.#machines].map(([name, one]) => `${name}:\n${one.journal()}`).join('\n')
  }

  async end(): Promise<void> {
    await Promise.all([...this.#machines.values()].map(one => one.powerOff()))
  }
}

async function followPages(pages: readonly string[], session: Session): Promise<void> {
  for (const page of pages) {
    const results = await t.test(page, async t => {
      await session.follow(t, page)
    })
    if (results?.ok !== true) return t.comment(session.journals())
  }
}

export async function followSessions(sessions: ReadonlyArray<readonly string[]>): Promise<void> {
  const skip =
    appsUnavailable() || lacksForRegistry() || unavailable('unshare', 'pebble', 'sshd', 'dig', 'jq', 'btrfs', 'restic')
  if (skip !== false) return void (await t.test('the manual', { skip }, async () => {}))
  enterOwnNetwork()
  const directory = mkdtempSync(join(tmpdir(), 'hm-'))
  chmodSync(directory, 0o755)
  const internet = new Internet(directory)
  const wanted = process.env['PAGE']
  try {
    await internet.start()
    for (const pages of sessions.filter(pages => wanted === undefined || pages.join().includes(`${wanted}.md`))) {
      await internet.offerImages(pages.map(textOf).join('\n'))
      const session = new Session({ directory: mkdtempSync(join(directory, 's')), trusted: internet.trusted })
      await followPages(pages, session).finally(() => session.end())
    }
  } finally {
    await internet.stop()
    rmSync(directory, { recursive: true, force: true })
  }
}
