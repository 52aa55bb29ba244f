/**
 * The hook `losses`, with which a role says what a change would take away, and the query through which the agent and
 * commands reach it. The change is refused for a `Loss` unless that is accepted. A string is only announced.
 */
import { announcementsIn, type Impact, LOSS_KINDS, lossesIn, readLoss } from '@hivemind/base'
import * as z from 'zod'
import type { WithDefaults } from '../kinds/defaults.ts'
import { resource } from '../state/resource-schema.ts'
import type { ResourceRow } from '../state/state.ts'
import type { Ask, AskContext } from './asks.ts'
import type { ResourceVerdict, ResourceWrite } from './hooks.ts'

export type ProposedChange<Config = unknown> =
  /** A resource is created, changed or removed. `after` may be invalid, or lack the defaults of its kind. */
  | { readonly type: 'resource'; readonly before: ResourceRow | null; readonly after: ResourceRow | null }
  /** The role is updated, and has these settings afterwards. */
  | { readonly type: 'settings'; readonly config: Config }
  /** The holders with these names lose the role. `isLast` tells that no node is left for it. */
  | { readonly type: 'disabled'; readonly nodes: readonly string[]; readonly isLast: boolean }
  /** The role's process on the node with this name restarts, or stops for as long as its agent does. */
  | { readonly type: 'stop'; readonly node: string; readonly withAgent: boolean }
  /** A node has these tags afterwards. They are null if it leaves the cluster. With `drains`, it is drained. */
  | {
      readonly type: 'node'
      readonly id: string
      readonly name: string
      readonly tags: ResourceRow['tags'] | null
      readonly drains?: true | undefined
    }
  /** A secret that the role may read gets a value, or the role becomes its reader. The value may be the same. */
  | { readonly type: 'secret'; readonly name: string }

export type Losses<Config = unknown, View = unknown> = (
  change: ProposedChange<Config>,
  view: View,
  config: Config
) => readonly Impact[]

/** It is an ordinary query, so agents of earlier releases pass it on, and roles without the hook refuse it. */
export const LOSSES_ASK = 'hivemind-losses'

/** Changes in one query. */
export const LOSSES_CHANGES_MAX = 100
const ANNOUNCEMENTS_MAX = 100
const CHARACTERS_MAX = 1_000

/** Drop repeated announcements, and shorten the rest so that they fit into an answer. */
export function limitAnnouncements(announcements: readonly string[]): string[] {
  const all = [...new Set(announcements)]
  const shown = all.slice(0, ANNOUNCEMENTS_MAX).map(text => text.slice(0, CHARACTERS_MAX))
  return all.length > ANNOUNCEMENTS_MAX ? [...shown, `takes away ${all.length - ANNOUNCEMENTS_MAX} more things`] : shown
}

/** Check what the code of a role has returned. No loss is dropped, because the change would then go through. */
export function readImpacts(impacts: readonly Impact[]): Impact[] {
  const losses = lossesIn(impacts).map(given => {
    const loss = readLoss(given)
    if (loss !== null) return loss
    throw new Error(`a loss needs a name, a text, and one of these kinds: ${LOSS_KINDS.join(', ')}`)
  })
  return [...limitAnnouncements(announcementsIn(impacts)), ...losses]
}

interface Hooks {
  readonly losses?: Losses
  readonly initialConfig?: (config: unknown) => Readonly<Record<string, unknown>>
  readonly checkResource?: (row: ResourceRow, view: unknown, config: unknown, write: ResourceWrite) => ResourceVerdict
}

/** The query of a role that has the hook, by its name. */
export function lossesAsk(
  { losses, checkResource, initialConfig }: Hooks,
  settings: z.ZodType,
  withDefaults: WithDefaults
): Readonly<Record<string, Ask>> {
  if (losses === undefined) return {}
  const stored = resource.transform(row => withDefaults(row))
  const input = z.object({
    changes: z
      .array(
        z.discriminatedUnion('type', [
          z.object({ type: z.literal('resource'), before: stored.nullable(), after: resource.nullable() }),
          z.object({ type: z.literal('settings'), config: settings }),
          z.object({ type: z.literal('disabled'), nodes: z.array(z.string()), isLast: z.boolean() }),
          z.object({ type: z.literal('stop'), node: z.string(), withAgent: z.boolean() }),
          z.object({
            type: z.literal('node'),
            id: z.string(),
            name: z.string(),
            tags: resource.shape.tags.nullable(),
            drains: z.literal(true).optional()
          }),
          z.object({ type: z.literal('secret'), name: z.string() })
        ])
      )
      .max(LOSSES_CHANGES_MAX),
    /** Without it the answer has only strings, which is all that commands of 0.1.8 can print. */
    named: z.boolean().default(false),
    /** Set by the agent, which has checked the rights of the writer already. */
    admitted: z.boolean().default(false)
  })
  const find = (
    { changes, admitted }: z.output<typeof input>,
    { view, config, caller }: AskContext<unknown>
  ): Impact[] =>
    readImpacts(
      changes.flatMap(change => {
        if (change.type === 'settings') {
          // An update puts back the initial settings that the role has, so a file that omits them does not lose them.
          const kept = Object.entries(initialConfig?.(change.config) ?? {}).filter(([name]) => name in Object(config))
          return losses({ ...change, config: { ...Object.fromEntries(kept), ...Object(change.config) } }, view, config)
        }
        if (change.type !== 'resource' || change.after === null) return losses(change, view, config)
        // A write that the role refuses takes nothing away, and neither do the fields that the role puts back.
        const write = { isAdmin: caller.isAdmin || admitted, before: change.before?.definition }
        const verdict = checkResource?.(change.after, view, config, write)
        if (typeof verdict === 'string') return []
        return losses({ ...change, after: { ...change.after, ...verdict } }, view, config)
      })
    )
  const answer: typeof find = (request, context) =>
    find(request, context).map(impact => (request.named || typeof impact === 'string' ? impact : impact.text))
  return { [LOSSES_ASK]: { input, answer, reads: true, fromLog: true, needs: 'viewer', dryRun: true } }
}
