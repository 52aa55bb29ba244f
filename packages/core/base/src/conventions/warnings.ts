/**
 * Warnings: what a command says although it succeeds. A script reads none of them, so a wrong result, a loss or a leak
 * is never one. Each package declares its types in a `warning-types.ts`, from which the reference is generated.
 *
 * Pure.
 */
import type { Loss } from './losses.ts'

export interface WarningType {
  /**
   * Why it is no refusal. `interruption`: something pauses or stops, and no data or protection is lost. `cost`: it
   * takes money, time or space. `limit`: hivemind cannot know or change it.
   */
  readonly reason: 'interruption' | 'cost' | 'limit'
  /** For the reference, in Markdown. */
  readonly meaning: string
}

export type WarningTypes = Readonly<Record<string, WarningType>>

declare const IS_DECLARED: unique symbol

/** A text of a declared type. It stays a string, so JSON carries it as any other. */
export type Warning = string & { readonly [IS_DECLARED]: true }

/** An `Impact` of the agent, a command or a shipped role. Its warning completes "this ...". */
export type DeclaredImpact = Warning | Loss

export interface WarningFactory<Types extends WarningTypes> {
  (type: keyof Types, text: string): Warning
  (type: keyof Types, texts: readonly string[]): Warning[]
}

/** @returns the function that makes the warnings of these types, and of no others */
export const warningFactory = <Types extends WarningTypes>(_types: Types): WarningFactory<Types> =>
  ((_type: keyof Types, texts: unknown) => texts) as WarningFactory<Types>

/** Texts that an agent or a role has sent. Ours were declared there, and a team's are its own business. */
export const relayedWarnings = (texts: readonly string[] = []): readonly Warning[] => texts as readonly Warning[]

/** @param paint - colours the label */
export const warningLine = (warning: Warning, paint = (label: string): string => label): string =>
  `${paint('warning:')} ${warning}`

/** The line of a warning that completes "this ...". */
export const announcementLine = (warning: Warning): string => `warning: this ${warning}`
