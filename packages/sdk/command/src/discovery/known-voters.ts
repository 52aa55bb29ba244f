/**
 * What each context has learned about the voters of its cluster. Any command may write this, and without a lock, so it
 * has a file of its own: a lost update must never cost a token.
 */
import type { Gateway, NamedContext } from './contexts.ts'
import type { Environment } from './discovery.ts'
import { readPrivate, writePrivate } from './private-file.ts'

export interface KnownVoter extends Required<Gateway> {
  readonly id: string
  /** The address that the voter reports. Behind NAT or a tunnel, `addr` is another one. */
  readonly url: string
}

export interface KnownVoters {
  /** The voters whose HTTPS ports were open at `learnedAt`, which is in milliseconds since 1970. */
  readonly voters: readonly KnownVoter[]
  readonly learnedAt?: number
  /** The address that has answered last. */
  readonly lastAddr?: string
  /** The node at the context's own address, and whether the cluster has shut it out or removed it. */
  readonly own?: { readonly id: string; readonly isExcluded: boolean }
}

type Entries = Readonly<Record<string, KnownVoters & { readonly origin: string }>>

const FILE = 'voters.json'

const readEntries = (env: Environment): Entries => readPrivate(env, FILE, {})

/** A name may be used again for another cluster, whose token must not go to the voters of the first. */
const originOf = ({ certificate, addr }: Gateway): string => certificate ?? addr

export function knownVoters(env: Environment, context: NamedContext): KnownVoters {
  const entry = readEntries(env)[context.name]
  return entry?.origin === originOf(context) ? entry : { voters: [] }
}

export function keepVoters(env: Environment, context: NamedContext, fields: Partial<KnownVoters>): void {
  const entry = { ...knownVoters(env, context), ...fields, origin: originOf(context) }
  writePrivate(env, FILE, { ...readEntries(env), [context.name]: entry })
}

export function forgetVoters(env: Environment, name: string): void {
  const { [name]: entry, ...others } = readEntries(env)
  if (entry !== undefined) writePrivate(env, FILE, others)
}
