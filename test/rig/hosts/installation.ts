/**
 * A machine that has Node and never saw this repository: folders, an environment, and an account that cannot write to
 * the installation.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Test } from 'tap'
import { type CommandResult, expectOk } from '../commands.ts'
import { freePort } from '../ports.ts'
import { until } from '../until.ts'

export const ROOT = join(import.meta.dirname, '../../..')
const IS_ROOT = process.getuid?.() === 0
/** Debian's `nobody`. */
const NOBODY = 65_534

const { HOME: ownHome = '/root', PATH: ownPath = '', NODE_COMPILE_CACHE: _shared, ...inherited } = process.env
/** Folders with programs, without those of npm packages. */
export const PROGRAMS = ownPath.split(':').filter(folder => !folder.includes('node_modules'))
/** A Node of this system that is too old to run hivemind. */
export const findOldNode = (): string | undefined =>
  PROGRAMS.map(folder => join(folder, 'node')).find(node => {
    const { status, stdout } = spawnSync(node, ['--version'], { encoding: 'utf8' })
    return status === 0 && Number.parseInt(stdout.slice(1), 10) < 26
  })
const OF_THIS_RUN = /^(npm_|HIVEMIND_|TAP|NODE_(?!EXTRA_CA_CERTS))/
const clean = Object.fromEntries(Object.entries(inherited).filter(([name]) => !OF_THIS_RUN.test(name)))

interface Place {
  readonly cwd: string
  readonly home?: string
  readonly isNobody?: boolean
  /** Press Ctrl-C when this appears on stderr. */
  readonly interruptAt?: RegExp
}

export interface Installation {
  /** The folder with the commands. */
  readonly bin: string
  /** The folder with the manual and the examples. In an installation of npm, it also has the programs. */
  readonly root: string
}

export const installedIn = (project: string): Installation => ({
  bin: join(project, 'node_modules/.bin'),
  root: join(project, 'node_modules/hivemind')
})

export class Machine {
  readonly folder = mkdtempSync(join(tmpdir(), 'hm-'))

  /** @param node - the program that `node` and npm run */
  constructor(node = process.execPath) {
    chmodSync(this.folder, 0o755)
    const bin = this.newFolder('bin')
    cpSync(realpathSync(node), join(bin, 'node')) // The checkout may be in a folder that other accounts cannot read.
    const env = { ...clean, PATH: PROGRAMS.join(':') }
    const npm = spawnSync('sh', ['-c', 'readlink -f "$(command -v npm)"'], { env, encoding: 'utf8' }).stdout.trim()
    symlinkSync(npm, join(bin, 'npm'))
  }

  newFolder(name: string): string {
    const folder = join(this.folder, name)
    mkdirSync(folder)
    return folder
  }

  /** Run a command to its end, as this account or as `nobody`. */
  run(command: string, words: readonly string[], place: Place): Promise<CommandResult> {
    const { cwd, home = ownHome, isNobody, interruptAt } = place
    const account = isNobody === true && IS_ROOT ? { uid: NOBODY, gid: NOBODY } : {}
    const env = { ...clean, PATH: [join(this.folder, 'bin'), ...PROGRAMS].join(':'), HOME: home, NO_COLOR: '1' }
    const child = spawn(command, words, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'], ...account })
    let stdout = ''
    let stderr = ''
    child.stdout.on('data', chunk => {
      stdout += String(chunk)
    })
    child.stderr.on('data', chunk => {
      stderr += String(chunk)
      if (!child.killed && interruptAt?.test(stderr) === true) child.kill('SIGINT')
    })
    return new Promise((resolve, reject) => {
      child.on('error', reject).on('close', code => resolve({ code, stdout, stderr }))
    })
  }

  async install(cwd: string, words: readonly string[]): Promise<CommandResult> {
    return expectOk(await this.run('npm', ['install', '--no-audit', '--no-fund', ...words], { cwd }))
  }

  /** An empty home of the other account. */
  #newHome(): string {
    const home = mkdtempSync(join(this.folder, 'home-'))
    if (IS_ROOT) chownSync(home, NOBODY, NOBODY)
    return home
  }

  /** As another user, run the demo, and test a copy of the provisioning example. */
  async tryDemoAndExample(t: Test, { bin, root }: Installation): Promise<void> {
    const home = this.#newHome()
    const hivemind = async (...words: readonly string[]): Promise<string> =>
      expectOk(await this.run(join(bin, 'hivemind'), words, { cwd: home, home, isNobody: true })).stdout
    await hivemind('lab', 'up', '--demo', '--detach')
    try {
      await hivemind('log', 'append', '--type', 'till.ordered', '{"cents":250}')
      await until('the order', async () => /^cents +250$/m.test(await hivemind('till', 'total')))
    } finally {
      await hivemind('lab', 'down')
    }
    const tracked = execFileSync('git', ['ls-files', 'examples'], { cwd: ROOT, encoding: 'utf8' }).trimEnd().split('\n')
    t.strictSame(
      tracked.filter(path => !existsSync(join(root, path))),
      [],
      'it has all files of the examples'
    )
    const copy = join(home, 'provisioning')
    cpSync(join(root, 'examples/provisioning'), copy, { recursive: true })
    await this.install(copy, [])
    for (const role of ['inventory', 'host-setup']) t.match(await hivemind('role', 'test', join(copy, role)), / ok\b/)
  }

  /** As another user, start a lab, write to it, and enable a role of one's own and the name server. */
  async tryInstallation(t: Test, { bin, root }: Installation): Promise<void> {
    const home = this.#newHome()
    const cwd = home
    if (!IS_ROOT)
      for (const entry of readdirSync(root, { recursive: true })) chmodSync(join(root, String(entry)), 0o555)
    const place = { cwd, home, isNobody: true }
    const hivemind = async (...words: readonly string[]): Promise<string> =>
      expectOk(await this.run(join(bin, 'hivemind'), words, place)).stdout
    t.teardown(() => hivemind('lab', 'down'))
    await hivemind('lab', 'up', '--detach', '--voters', '1')
    t.match(await hivemind('log', 'append', '--type', 'deploy.done', '{"app":"shop"}'), /index/)
    t.match(expectOk(await this.run(join(bin, 'hivemind-lite'), [], place)).stdout, /HEALTHY/)
    const script = [
      '--fail',
      '--silent',
      '--unix-socket',
      join(home, '.hivemind/lab/a/agent.sock'),
      'http://a/ui/console.js'
    ]
    t.match(
      await this.run('curl', script, { cwd }),
      { code: 0, stdout: /\/v1\/changes/ },
      'the agent serves the console'
    )
    const modules = join(root, 'package/node_modules')
    const roles = globSync(join(modules, '@hivemind/role-*/{bundle/*.js,dist/**/index.js}'))
    t.match(roles.join(), /role-hypervisor/)
    const load = roles.map(path => `await import(${JSON.stringify(path)})`).join('\n')
    t.match(
      await this.run(process.execPath, ['--input-type=module', '-e', load], { cwd }),
      { code: 0 },
      'all shipped roles load'
    )
    const role = join(home, 'pages')
    await hivemind('role', 'scaffold', 'pages', '--dir', role)
    await hivemind('role', 'test', role)
    t.match(await this.#developOnce(bin, home, role), { code: 0, stderr: /pages 1\.0\.0 has reconciled/ })
    await hivemind('role', 'enable', role, '--on', 'a')
    const port = await freePort()
    const config = JSON.stringify({ zone: 'hive.test', listen: { a: `127.0.0.1:${port}` } })
    await hivemind('role', 'enable', 'dns', '--on', 'a', '--config', config)
    await until('both roles', async () => (await hivemind('role', 'list')).match(/ ready /g)?.length === 2)
    const resolver = new Resolver({ timeout: 5_000 })
    resolver.setServers([`127.0.0.1:${port}`])
    t.ok(await resolver.resolveSoa('hive.test'))
    t.notMatch(readFileSync(join(home, '.hivemind/lab/a/agent.log'), 'utf8'), /cannot be called|Cannot find/)
  }

  /** Run `role dev` until the role has reconciled or is refused. */
  async #developOnce(bin: string, home: string, role: string): Promise<CommandResult> {
    const place = { cwd: home, home, isNobody: true, interruptAt: /has reconciled|waiting for the next save/ }
    return await this.run(join(bin, 'hivemind'), ['role', 'dev', role], place)
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true })
  }
}
