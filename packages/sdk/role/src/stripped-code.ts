/**
 * Copies of a role's TypeScript files without their types, which a node makes when it unpacks the role.
 *
 * Node's type stripper stays in the memory of each process that has used it. A role process that finds the copies never
 * loads it. The copies have spaces in place of the types and run under the URL of their source, so stack traces stay
 * the same. Node loads every file without a copy in its usual way, and reports the syntax that it cannot strip.
 */
import { hash } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'

/** The folder with the copies, in the directory of the role. */
export const STRIPPED_FOLDER = '.hivemind-stripped'

export const TYPESCRIPT_MODULE = /\.m?ts$/

/** A copy is named by the hash of its source, so an edited file never gets an outdated copy. */
export const strippedPathOf = (directory: string, source: Uint8Array): string =>
  join(directory, STRIPPED_FOLDER, hash('sha256', source))

/** Load the ES modules of the role in this directory from their copies, if it has any. */
export function useStrippedCode(directory: string): void {
  if (!existsSync(join(directory, STRIPPED_FOLDER))) return
  registerHooks({
    load(url, context, next) {
      const source = TYPESCRIPT_MODULE.test(url) ? readCopy(directory, url) : null
      if (source === null || !isEsModule(source, context.format)) return next(url, context)
      return { format: 'module', source, shortCircuit: true }
    }
  })
}

function readCopy(directory: string, url: string): string | null {
  try {
    return readFileSync(strippedPathOf(directory, readFileSync(new URL(url))), 'utf8')
  } catch {
    return null
  }
}

/** Without a `type` in package.json, Node takes a file for an ES module if it does not compile as CommonJS. */
function isEsModule(code: string, format: string | null | undefined): boolean {
  if (format === 'module-typescript' || format === 'commonjs-typescript') return format === 'module-typescript'
  try {
    compileFunction(code, ['exports', 'require', 'module', '__filename', '__dirname'])
    return false
  } catch {
    return true
  }
}
