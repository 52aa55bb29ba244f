/**
 * A saved context names a remote cluster with its address and credentials, as in kubectl. Contexts are stored in a file
 * that only its owner can read. They have nothing to do with the `Context` of a running command.
 */
import { didYouMean, HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { readPrivate, writePrivate } from './private-file.ts'

type Environment = Readonly<Record<string, string | undefined>>

/** An agent through which a cluster is reached. */
export interface Gateway {
  /** `https://host:port`. */
  readonly addr: string
  /** PEM of the certificate that the agent made for itself; without it, an authority vouches for the agent. */
  readonly certificate?: string
}

/** Where a cluster is reached, and as whom. Its own `addr` is the one that the user has given, and never changes. */
export interface SavedContext extends Gateway {
  readonly token?: string
  /** Whether its commands follow HTTPS_PROXY. */
  readonly usesProxy?: boolean
}

export interface Contexts {
  /** The one that commands use by default; null for the agent of this machine. */
  readonly current: string | null
  readonly contexts: Readonly<Record<string, SavedContext>>
}

export interface NamedContext extends SavedContext {
  readonly name: string
}

const FILE = 'contexts.json'

export function readContexts(env: Environment): Contexts {
  const { current = null, contexts = {} } = readPrivate<Partial<Contexts>>(env, FILE, {})
  return { current, contexts }
}

export const changeContexts = (env: Environment, change: (before: Contexts) => Contexts): void =>
  writePrivate(env, FILE, change(readContexts(env)))

/** @throws {HivemindError} HIVE_CLI_USAGE when there is none of that name */
export function contextNamed(env: Environment, name: string): NamedContext {
  const { contexts } = readContexts(env)
  const found = Object.hasOwn(contexts, name) ? contexts[name] : undefined
  if (found !== undefined) return { ...found, name }
  const message = `there is no context "${name}"${didYouMean(name, Object.keys(contexts))}`
  const hint = 'List them: hivemind context list. Add one: hivemind context add NAME LINK.'
  throw new HivemindError(errorOf('HIVE_CLI_USAGE', message, { hint }))
}
