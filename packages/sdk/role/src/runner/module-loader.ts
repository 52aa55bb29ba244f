/**
 * Loads the code of a role from a path.
 *
 * A role without node_modules gets this SDK and zod from here, so a new scaffold runs before anything is installed.
 */
import { existsSync, statSync } from 'node:fs'
import { registerHooks, setSourceMapsSupport } from 'node:module'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { ErrorDetails } from '@hivemind/base'
import { type Role, roleIn } from '../definition/definition.ts'
import { scheduleProblem } from '../definition/timed-work.ts'
import { errorOf } from '../errors.ts'
import { locatedMessage } from '../source-location.ts'

const SDK_PACKAGES = /^(?:@hivemind\/role|@hivemind\/base|zod)(?:\/|$)/
const ENTRIES = ['index.ts', 'index.js', 'index.mjs']

/** Provide our copies of the SDK and zod to code that has none. */
export function provideSdk(): void {
  registerHooks({
    resolve(specifier, context, next) {
      if (!SDK_PACKAGES.test(specifier)) return next(specifier, context)
      try {
        return next(specifier, context)
      } catch {
        return next(specifier, { ...context, parentURL: import.meta.url })
      }
    }
  })
}

/** The file of a role: the path itself, or the index file in that directory. @returns null when there is none */
export function entryOf(path: string): string | null {
  if (!existsSync(path)) return null
  if (!statSync(path).isDirectory()) return path
  return ENTRIES.map(name => join(path, name)).find(existsSync) ?? null
}

/** @returns the role, or HIVE_ROLE_LOAD with the error of its code */
export async function loadRole(path: string): Promise<Role | ErrorDetails> {
  const entry = entryOf(path)
  if (entry === null)
    return errorOf('HIVE_ROLE_LOAD', `${path} does not exist, or is a directory without ${ENTRIES.join(', ')}`)
  if (!entry.endsWith('.ts') && existsSync(`${entry}.map`)) setSourceMapsSupport(true, { nodeModules: false })
  try {
    const role = roleIn((await import(pathToFileURL(entry).href)) as object, entry)
    return 'code' in role ? role : ((await scheduleProblem(role.timedWork ?? [])) ?? role)
  } catch (error) {
    const code = (error as { readonly code?: unknown } | null)?.code
    const message = locatedMessage(error)
    if (code === 'HIVE_ROLE_MANIFEST') return errorOf('HIVE_ROLE_MANIFEST', message)
    return errorOf('HIVE_ROLE_LOAD', (message.includes(entry) ? message : `${entry}: ${message}`).slice(0, 2_000))
  }
}
