/**
 * Shortens the start of a test file, which the runner starts with `--import` of this one. A test also runs without it.
 *
 * Node spends half of that start on finding modules: for each of some thousand imports it asks the file system, and
 * parses a package.json. Our own sources need none of that. Large libraries come as bundles (`libraries.ts`).
 */
import { readFileSync } from 'node:fs'
import { type ResolveFnOutput, registerHooks } from 'node:module'
import { BUNDLE_INDEX } from './libraries.ts'

const ROOT = new URL('../..', import.meta.url).href
const bundles = JSON.parse(readFileSync(BUNDLE_INDEX, 'utf8')) as Readonly<Record<string, string>>
/** What a name means in a package, by both. */
const resolved = new Map<string, ResolveFnOutput>()

/** @returns the folder of the package that a source of ours is in; undefined for any other file */
const packageOf = (url: string): string | undefined =>
  url.startsWith(ROOT) ? /^(packages\/[^/]+\/[^/]+|scripts|test)\//.exec(url.slice(ROOT.length))?.[0] : undefined

function bundled(found: ResolveFnOutput): ResolveFnOutput {
  const url = bundles[found.url]
  return url === undefined ? found : { url, format: 'module' }
}

registerHooks({
  resolve(specifier, context, next) {
    const { parentURL = '', conditions } = context
    const folder = conditions.includes('import') ? packageOf(parentURL) : undefined
    if (folder !== undefined && /^\.\.?\/.*\.ts$/.test(specifier))
      return { url: new URL(specifier, parentURL).href, format: 'module-typescript', shortCircuit: true }
    if (folder === undefined || specifier.startsWith('.')) return bundled(next(specifier, context))
    const key = `${folder} ${specifier}`
    const found = resolved.get(key) ?? { ...bundled(next(specifier, context)), shortCircuit: true }
    resolved.set(key, found)
    return found
  }
})
