/**
 * Bundles the libraries that most test files load. As hundreds of modules they take longer to load than most tests take
 * to run. `loader.ts` gives the bundles to each test.
 *
 * Writes below `node_modules/.cache`, which `npm ci` empties.
 */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { Plugin } from 'esbuild'

const ROOT = join(import.meta.dirname, '..', '..')
/** tap leaves files below `node_modules/@tapjs` out of the stack of a failure, so it must find its bundle there. */
const FOLDER = join(ROOT, 'node_modules', '.cache', 'libraries', 'node_modules', '@tapjs', 'bundles')
/** A JSON object with the URL of each bundle, by the URL of the file that it replaces. */
export const BUNDLE_INDEX = join(FOLDER, 'index.json')

/** Libraries of one family share their modules, as they do when they are not bundled. They must be ES modules. */
const FAMILIES: Readonly<Record<string, readonly string[]>> = {
  tap: ['tap'],
  zod: ['zod'],
  'fast-check': ['fast-check'],
  // Its releases register their services in one container, so it fails in a process that has loaded `acme-client`,
  // which brings an older one. The product never loads both, but test files share a process. A bundle has its own.
  x509: ['@peculiar/x509'],
  libp2p: [
    'libp2p',
    '@multiformats/multiaddr',
    ...['crypto/keys', 'gossipsub', 'interface', 'noise', 'peer-id', 'tcp', 'tls', 'tls/utils', 'utils', 'yamux'].map(
      name => `@libp2p/${name}`
    )
  ]
}

/** Libraries of which the root has another release than the package that uses them. */
const USERS: Readonly<Record<string, string>> = { '@peculiar/x509': join(ROOT, 'packages/node/agent/package.json') }

function entryOf(name: string): string {
  const user = USERS[name]
  return user === undefined ? fileURLToPath(import.meta.resolve(name)) : createRequire(user).resolve(name)
}

/** Libraries find their own files by `import.meta.url`. */
const originalUrls: Plugin = {
  name: 'original-urls',
  setup(bundler): void {
    bundler.onLoad({ filter: /\.m?js$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href))
    }))
  }
}

/** Make the bundles, unless they are newer than the lock file and this one. */
export async function bundleLibraries(): Promise<void> {
  const isOlder = (path: string): boolean => statSync(path).mtimeMs < statSync(BUNDLE_INDEX).mtimeMs
  if (existsSync(BUNDLE_INDEX) && [join(ROOT, 'package-lock.json'), import.meta.filename].every(isOlder)) return
  rmSync(FOLDER, { recursive: true, force: true })
  const { build } = await import('esbuild')
  const index: Record<string, string> = {}
  for (const [family, names] of Object.entries(FAMILIES)) {
    const entryPoints = names.map(name => ({
      in: entryOf(name),
      out: name.replaceAll('/', '-')
    }))
    await build({
      entryPoints,
      outdir: join(FOLDER, family),
      outExtension: { '.js': '.mjs' },
      bundle: true,
      splitting: true,
      platform: 'node',
      format: 'esm',
      target: 'node26',
      logLevel: 'error',
      plugins: [originalUrls],
      banner: { js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url)" }
    })
    for (const entry of entryPoints)
      index[pathToFileURL(entry.in).href] = pathToFileURL(join(FOLDER, family, `${entry.out}.mjs`)).href
  }
  writeFileSync(BUNDLE_INDEX, JSON.stringify(index))
}
