/**
 * An earlier release, built from this repository's history, for tests of the three promises in CONTRIBUTING.md.
 *
 * Runs git, tar and npm; writes below `tmp`, where later runs find it again. Node runs no TypeScript in node_modules.
 */
import { type ExecFileSyncOptions, execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, realpathSync, renameSync, rmSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'

const ROOT = join(import.meta.dirname, '../..')
const COMPILER = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc')

/** The commit of each release. They have the data formats 1 to 9. */
export const RELEASES = {
  '0.1.0': '7b01a1e',
  '0.1.1': 'c15f5f9d',
  '0.1.2': '360ef3ef',
  '0.1.3': '22e925dc',
  '0.1.4': 'ed4e84b6',
  '0.1.5': '4a27cfca',
  '0.1.6': '4e33c2f4',
  '0.1.7': '49f295efe',
  '0.1.8': '4be7729e4'
} as const
export type Version = keyof typeof RELEASES

export interface OldRelease {
  /** Its checkout, with all that it needs installed. */
  readonly root: string
  /** The program `hivemind` as it was. */
  readonly hivemind: string
}

/** @returns null when the history here does not reach back to the commit */
export function oldRelease(commit: string): OldRelease | null {
  const root = join(ROOT, 'tmp', 'releases', commit)
  if (!existsSync(root)) {
    if (spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status !== 0) return null
    mkdirSync(dirname(root), { recursive: true })
    // Test files run side by side: one builds, and the others wait for it.
    execFileSync('flock', [`${root}.lock`, process.execPath, import.meta.filename, commit, root], { stdio: 'inherit' })
  }
  return { root, hivemind: join(realpathSync(join(root, 'node_modules/@hivemind/cli')), 'bin', 'hivemind.js') }
}

function build(commit: string, root: string): void {
  const unfinished = `${root}.unfinished`
  rmSync(unfinished, { recursive: true, force: true })
  mkdirSync(unfinished)
  const archive = execFileSync('git', ['archive', commit], { cwd: ROOT, maxBuffer: 256 * 1024 * 1024 })
  execFileSync('tar', ['x'], { cwd: unfinished, input: archive })
  // What npm tells the scripts that it runs would make the inner npm install into this checkout.
  const inherited = Object.entries(process.env).filter(([name]) => !/^npm_(?!config_(registry|cache)$)/i.test(name))
  const env = {
    ...Object.fromEntries(inherited),
    PATH: `${dirname(process.execPath)}${delimiter}${process.env['PATH']}`
  }
  const options: ExecFileSyncOptions = { cwd: unfinished, env, stdio: ['ignore', 2, 'inherit'] }
  // The steps of its own `npm ci`, with the libraries of its packages but today's tools, and without the type check.
  const onlyLibraries = ['--workspaces', '--include-workspace-root=false']
  execFileSync(
    'npm',
    ['ci', ...onlyLibraries, '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline'],
    options
  )
  execFileSync(process.execPath, [COMPILER, '-b', '--noCheck'], options)
  execFileSync(process.execPath, [join('scripts', 'bundle.ts')], options)
  renameSync(unfinished, root)
}

if (import.meta.main) {
  const [commit = '', root = ''] = process.argv.slice(2)
  if (!existsSync(root)) build(commit, root)
}
