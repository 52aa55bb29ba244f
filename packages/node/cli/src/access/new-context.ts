/** Saves a new context, for `context add` and `setup`. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { changeContexts, defaultDataDir, type Environment, readContexts, type SavedContext } from '@hivemind/command'

/**
 * Save a context. It becomes the default if there is none, and this machine has no agent of its own.
 *
 * @returns whether it is the default
 */
export function saveContext (env: Environment, name: string, saved: SavedContext): boolean {
  const current = readContexts(env).current ?? (existsSync(join(defaultDataDir(env), 'agent.json')) ? null : name)
  changeContexts(env, ({ contexts }) => ({ current, contexts: { ...contexts, [name]: saved } }))
  return current === name
}

export const contextUseText = (name: string, isUsed: boolean): string =>
  isUsed ? 'commands use it now' : `use it with --context ${name}, or: hivemind context use ${name}`
