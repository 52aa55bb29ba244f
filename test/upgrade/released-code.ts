/** Bundles code of an earlier release from this repository's history, without installing or compiling that release. */
import { execFileSync, spawnSync } from 'node:child_process'
import { globSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { build } from 'esbuild'

const ROOT = join(import.meta.dirname, '../..')

interface PackageManifest {
  readonly name: string
  readonly exports?: Readonly<Record<string, { readonly 'hivemind-src'?: string }>>
}

export const isInHistory = (commit: string): boolean =>
  spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], { cwd: ROOT }).status === 0

/** Unpack the packages of a commit. @returns the source file of each export, by the name under which it is imported */
export function releasedModules(commit: string, folder: string): ReadonlyMap<string, string> {
  mkdirSync(folder, { recursive: true })
  const archive = execFileSync('git', ['archive', commit, 'packages'], { cwd: ROOT, maxBuffer: 256 * 1024 * 1024 })
  execFileSync('tar', ['x', '--exclude=test', '--exclude=tsconfig.json'], { cwd: folder, input: archive })
  return new Map(
    globSync(join(folder, 'packages/{*,*/*}/package.json')).flatMap(path => {
      const { name, exports = {} } = JSON.parse(readFileSync(path, 'utf8')) as PackageManifest
      return Object.entries(exports).flatMap(([part, { 'hivemind-src': source }]) =>
        source === undefined ? [] : [[name + part.slice(1), join(dirname(path), source)] as const]
      )
    })
  )
}

/** Write one module with all packages of its release. Libraries of others are those of today. */
export async function bundleReleased(
  modules: ReadonlyMap<string, string>,
  name: string,
  outfile: string
): Promise<void> {
  await build({
    entryPoints: [name],
    outfile,
    bundle: true,
    platform: 'node',
    format: 'esm',
    logLevel: 'error',
    plugins: [
      {
        name: 'released-packages',
        setup(bundler): void {
          bundler.onResolve({ filter: /^[^./]/ }, ({ path }) => {
            const source = modules.get(path)
            if (source !== undefined) return { path: source }
            return { path: path.startsWith('node:') ? path : import.meta.resolve(path), external: true }
          })
        }
      }
    ]
  })
}
