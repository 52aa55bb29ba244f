/**
 * Bundles each program with its libraries into one file in its package's `bundle`, as the last step of `npm run build`.
 *
 * An agent needs less memory than with 600 files. There are no shared chunks (`splitting`), because an agent loads code
 * when it first needs it, and an upgrade of the package may have replaced the chunks by then.
 * A role process starts in half the time.
 */
import { readFileSync, rmSync } from 'node:fs'
import { builtinModules } from 'node:module'
import { basename, join, relative } from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { folderOfPackage, WORKSPACES } from './workspaces.ts'

const pathOfPackage = (name: string): string => join(import.meta.dirname, '..', folderOfPackage(name))

/** Exports that nothing imports are dropped, so their getters never run. Without any, the module is not loaded. */
const builtinSource = (name: string): string =>
  [
    `const builtin = /* @__PURE__ */ process.getBuiltinModule('${name}')`,
    'export default builtin',
    ...Object.keys(process.getBuiltinModule(name) ?? {}).map(
      (key, at) => `const e${at} = /* @__PURE__ */ (() => builtin['${key}'])(); export { e${at} as '${key}' }`
    )
  ].join('\n')

/**
 * Loads each of Node's own modules when the code that uses it first runs. As imports of the bundle, all would be loaded
 * at the start, and with everything that they load on demand, which slows every command.
 */
const lazyBuiltins: Plugin = {
  name: 'lazy-builtins',
  setup(bundler): void {
    // Some libraries leave out the prefix.
    bundler.onResolve({ filter: new RegExp(`^node:|^(${builtinModules.join('|')})$`) }, ({ path, kind }) =>
      kind === 'import-statement' ? { path: path.replace(/^(node:)?/, 'node:'), namespace: 'builtin' } : undefined
    )
    bundler.onLoad({ filter: /^node:/, namespace: 'builtin' }, ({ path }) => ({ contents: builtinSource(path) }))
  }
}

/**
 * Gives each module of a role the URL that it has in `dist`. The workers and programs that it starts stay there, and
 * the agent would restart a program whose path has changed.
 */
const urlsInDist = (root: string): Plugin => ({
  name: 'urls-in-dist',
  setup(bundler): void {
    bundler.onLoad({ filter: /\.js$/, namespace: 'file' }, ({ path }) => {
      const code = readFileSync(path, 'utf8')
      if (/import\.meta\.(dirname|filename)/.test(code))
        throw new Error(`${path}: a role needs import.meta.url for paths`)
      const url = `new URL(${JSON.stringify(relative(join(root, 'bundle'), path))}, import.meta.url).href`
      return { contents: code.replaceAll('import.meta.url', `(${url})`) }
    })
  }
})

/** Leaves out some packages. @param pathOf - what the bundle imports instead */
const leaveOut = (names: RegExp, pathOf = (name: string): string => name): Plugin => ({
  name: 'leave-out',
  setup(bundler): void {
    bundler.onResolve({ filter: /^[^.]/ }, ({ path, kind }) =>
      kind !== 'entry-point' && names.test(path) ? { path: pathOf(path), external: true } : undefined
    )
  }
})

/** The agent and the commands contain their libraries. */
const PROGRAM: BuildOptions = {
  minifyWhitespace: true,
  minifySyntax: true,
  // Native code must stay in its package. Colours for logs are only used on a terminal.
  external: ['classic-level', 'pino-pretty'],
  // Libraries in CommonJS call `require`, which an ES module does not have.
  banner: { js: "const require=process.getBuiltinModule('node:module').createRequire(import.meta.url);" }
}

/** `hivemind-lite` spends most of its time starting, and CommonJS spares it Node's loader of ES modules. */
const COMMONJS_PROGRAM: BuildOptions = {
  ...PROGRAM,
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  supported: { 'dynamic-import': false },
  // Of `import.meta`, the code that runs in this program needs only the URL.
  define: { 'import.meta': 'importMeta' },
  banner: { js: "'use strict';const importMeta={url:require('node:url').pathToFileURL(__filename).href};" }
}

/** Replaces all bundles of a package. */
async function bundle(name: string, entryPoints: Record<string, string>, options: BuildOptions): Promise<void> {
  rmSync(join(pathOfPackage(name), 'bundle'), { recursive: true, force: true })
  await addBundle(name, entryPoints, options)
}

async function addBundle(name: string, entryPoints: Record<string, string>, options: BuildOptions): Promise<void> {
  await build({
    absWorkingDir: pathOfPackage(name),
    entryPoints,
    outdir: 'bundle',
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node26',
    legalComments: 'linked',
    logLevel: 'warning',
    ...options,
    plugins: [lazyBuiltins, ...(options.plugins ?? [])]
  })
}

/** The part of `hivemind-lite` that always runs does not contain the rest, which it would have to parse. */
const withoutOnDemand: Plugin = {
  name: 'without-on-demand',
  setup(bundler): void {
    bundler.onResolve({ filter: /^\.\/on-demand\.js$/ }, () => ({ path: './lite-on-demand.cjs', external: true }))
  }
}

/** The rest has its own copy of base, except for the class of errors. */
const sharedErrorClass: Plugin = {
  name: 'shared-error-class',
  setup(bundler): void {
    bundler.onResolve({ filter: /^@hivemind\/base$/ }, ({ path, namespace }) =>
      namespace === 'base' ? undefined : { path, namespace: 'base' }
    )
    bundler.onLoad({ filter: /./, namespace: 'base' }, () => ({
      contents: "export * from '@hivemind/base'; export { HivemindError } from './lite-main.cjs'",
      resolveDir: pathOfPackage('cli')
    }))
    bundler.onResolve({ filter: /^\.\/lite-main\.cjs$/ }, ({ path }) => ({ path, external: true }))
  }
}

async function bundleCommands(): Promise<void> {
  await bundle('cli', { 'lite-main': 'dist/lite/main.js' }, { ...COMMONJS_PROGRAM, plugins: [withoutOnDemand] })
  const onDemand = { 'lite-on-demand': 'dist/lite/on-demand.js' }
  await addBundle('cli', onDemand, { ...COMMONJS_PROGRAM, plugins: [sharedErrorClass] })
  await addBundle('cli', { main: 'dist/main.js' }, PROGRAM)
}

/** The role process with the SDK, and the two libraries that it shares with the role. */
async function bundleRoleProcess(): Promise<void> {
  const main = join(import.meta.dirname, '..', 'packages/sdk/role/dist/bundled.js')
  const beside = leaveOut(/^(@hivemind\/base|zod)$/, name => `./${basename(name)}.js`)
  await bundle('role', { main, base: '@hivemind/base', zod: 'zod' }, { plugins: [beside] })
  // A process keeps its source text, with two bytes for each character if one comment has a letter beyond ASCII.
  const zod = join(pathOfPackage('role'), 'bundle', 'zod.js')
  await build({ entryPoints: [zod], outfile: zod, allowOverwrite: true, minifyWhitespace: true, minifySyntax: true })
}

/** The SDK and base, which the process has, and other libraries. `role/kind` and `role/ssh` would be more files. */
const NOT_IN_ROLES = /^@hivemind\/(role|base)(\/(?!(kind|ssh)$)|$)|^(?!@hivemind\/)/

interface RolePackage {
  readonly exports: Record<string, { readonly 'hivemind-src': string; readonly default: string }>
}

/** One file for each export that points into `bundle`. */
async function bundleShippedRole(name: string): Promise<void> {
  const root = pathOfPackage(name)
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as RolePackage
  const entries = Object.values(exports)
    .filter(files => files.default.startsWith('./bundle/'))
    .map(files => [basename(files.default, '.js'), files['hivemind-src'].replace(/^\.\/src(.*)\.ts$/, './dist$1.js')])
  await bundle(name, Object.fromEntries(entries), { plugins: [leaveOut(NOT_IN_ROLES), urlsInDist(root)] })
}

/** The web console: static files that the agent serves. */
async function bundleConsole(): Promise<void> {
  const root = pathOfPackage('ui')
  rmSync(join(root, 'bundle'), { recursive: true, force: true })
  await build({
    absWorkingDir: root,
    entryPoints: { console: 'src/main.tsx', index: 'src/index.html', icon: 'src/icon.svg' },
    outdir: 'bundle',
    loader: { '.html': 'copy', '.svg': 'copy' },
    bundle: true,
    minify: true,
    format: 'esm',
    target: ['chrome123', 'firefox121', 'safari17.5'],
    conditions: ['hivemind-src'],
    logLevel: 'warning'
  })
}

await bundleConsole()
await bundleRoleProcess()
for (const { name, layer } of WORKSPACES.values()) if (layer === 'roles') await bundleShippedRole(name)
await bundle('db', { reader: 'dist/reader.js' }, PROGRAM)
await bundle('agent', { main: 'dist/main.js', offline: 'dist/offline.js' }, PROGRAM)
await bundleCommands()
