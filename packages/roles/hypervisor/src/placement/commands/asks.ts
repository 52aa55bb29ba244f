/**
 * What the commands of `placement` share. A command describes a command line, and an ask is the request handler in the
 * role that answers it.
 */
import type { Ask, CommandInput } from '@hivemind/role'
import type { Config } from '../config.ts'
import type { PlacementView } from '../view.ts'

export type PlacementAsk = Ask<Config, PlacementView>
export type Asks = Readonly<Record<string, PlacementAsk>>
export type Commands = Readonly<Record<string, CommandInput>>

/** Options of an ask that writes. The role works only on voters, and on nodes that an admin trusts with guests. */
export const WRITE = { needs: 'operator', ownNode: true, dryRun: true } as const
/** The same for an ask about one object, and about several guests, which the audit log names. */
export const WRITE_ONE = { ...WRITE, audit: ({ name }: { readonly name: string }) => name }
export const WRITE_GUESTS = { ...WRITE, audit: ({ names }: { readonly names: readonly string[] }) => names.join() }

/** Fail a command before its first write, if a check has found a problem. */
export function refuse(problem: string | null): void {
  if (problem !== null) throw new Error(`${problem}. Nothing was changed`)
}
