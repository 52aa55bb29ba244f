/**
 * Copies of a role's TypeScript files without their types, which a node makes when it unpacks the role.
 *
 * Node's type stripper stays in the memory of each process that has used it. A role process that finds the copies never
 * loads it. The copies have spaces in place of the types and run under the URL of their source, so stack traces stay
 * the same. Node loads every file without a copy in its usual way, and reports the syntax that it cannot strip.
 *
 * Nothing proves that a copy matches its source. So the copies are outside of the role's directory, where its author
 * can neither supply nor refer to them, and a process uses only the folder that its agent names.
 */
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { join } from 'node:path'
import { compileFunction } from 'node:vm'

export const TYPESCRIPT_MODULE = /\.m?ts$/

/** A copy is named by the hash of its source, so an edited file never gets an outdated copy. */
export const strippedPathOf = (folder: string, source: Uint8Array): string => join(folder, hash('sha256', source))

/** Load ES modules from their copies in this folder. */
export function useStrippedCode(folder: string): void {
  registerHooks({
    load(url, context, next) {
      const source = TYPESCRIPT_MODULE.test(url) ? readCopy(folder, url) : null
      if (source === null || !isEsModule(source, context.format)) return next(url, context)
      return { format: 'module', source, shortCircuit: true }
    }
  })
}

function readCopy(folder: string, url: string): string | null {
  try {
    return readFileSync(strippedPathOf(folder, readFileSync(new URL(url))), 'utf8')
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

/** @deprecated Release 0.1.7 kept the copies in this folder of the role's directory. Nothing in it is run any more. */
export const STRIPPED_FOLDER = '.hivemind-stripped'
