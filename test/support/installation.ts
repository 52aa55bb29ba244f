/**
 * A machine that has Node 24 and never saw this repository: folders, an environment, and an account that cannot write
 * to the installation.
 */
import { spawn, spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import {
  chmodSync,
  chownSync,
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Test } from 'tap'
import { type CommandResult, expectOk, until } from './fleet.ts'
import { freePort } from './ports.ts'

export const ROOT = join(import.meta.dirname, '../..')
const IS_ROOT = process.getuid?.() === 0
/** Debian's `nobody`. */
const NOBODY = 65_534

const { HOME: ownHome = '/root', PATH: ownPath = '', NODE_COMPILE_CACHE: _shared, ...inherited } = process.env
/** Folders with programs, without those of npm packages. */
export const PROGRAMS = ownPath.split(':').filter(folder => !folder.includes('node_modules'))
const OF_THIS_RUN = /^(npm_|HIVEMIND_|TAP|NODE_(?!EXTRA_CA_CERTS))/
const clean = Object.fromEntries(Object.entries(inherited).filter(([name]) => !OF_THIS_RUN.test(name)))

interface Place {
  readonly cwd: string
  readonly home?: string
  readonly isNobody?: boolean
  /** Press Ctrl-C when this appears on stderr. */
  readonly interruptAt?: RegExp
}

export class Machine {
  readonly folder = mkdtempSync(join(tmpdir(), 'hm-'))

  constructor() {
    chmodSync(this.folder, 0o755)
    const bin = this.newFolder('bin')
    cpSync(process.execPath, join(bin, 'node')) // The checkout may be in a folder that other accounts cannot read.
    const env = { ...clean, PATH: PROGRAMS.join(':') }
    const npm = spawnSync('sh', ['-c', 'readlink -f "$(command -v npm)"'], { env, encoding: 'utf8' }).stdout.trim()
    symlinkSync(npm, join(bin, 'npm'))
    symlinkSync(npm.replace('npm-cli', 'npx-cli'), join(bin, 'npx'))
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

  /** As another user, start a lab, write to it, and enable a role of one's own and the name server. */
  async tryInstallation(t: Test, cwd: string): Promise<void> {
    const home = this.newFolder('home')
    if (IS_ROOT) chownSync(home, NOBODY, NOBODY)
    else for (const entry of readdirSync(cwd, { recursive: true })) chmodSync(join(cwd, String(entry)), 0o555)
    const hivemind = async (...words: readonly string[]): Promise<string> =>
      expectOk(await this.run('npx', ['hivemind', ...words], { cwd, home, isNobody: true })).stdout
    t.teardown(() => hivemind('lab', 'down'))
    await hivemind('lab', 'up', '--detach', '--voters', '1')
    t.match(await hivemind('log', 'append', '--type', 'deploy.done', '{"app":"shop"}'), /index/)
    t.match(expectOk(await this.run('npx', ['hivemind-lite'], { cwd, home, isNobody: true })).stdout, /HEALTHY/)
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
    const modules = join(cwd, 'node_modules/hivemind/package/node_modules')
    const roles = globSync(join(modules, '@hivemind/role-*/{bundle/*.js,dist/**/index.js}'))
    t.match(roles.join(), /role-hypervisor/)
    const load = roles.map(path => `await import(${JSON.stringify(path)})`).join('\n')
    t.match(await this.run('node', ['--input-type=module', '-e', load], { cwd }), { code: 0 }, 'all shipped roles load')
    const role = join(home, 'pages')
    await hivemind('role', 'scaffold', 'pages', '--dir', role)
    await hivemind('role', 'test', role)
    t.match(await this.#developOnce(cwd, home, role), { code: 0, stderr: /pages 1\.0\.0 has reconciled/ })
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
  async #developOnce(cwd: string, home: string, role: string): Promise<CommandResult> {
    const place = { cwd, home, isNobody: true, interruptAt: /has reconciled|waiting for the next save/ }
    return await this.run(join(cwd, 'node_modules/.bin/hivemind'), ['role', 'dev', role], place)
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true })
  }
}
