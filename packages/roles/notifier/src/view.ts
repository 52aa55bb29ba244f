/** What the role selects from the state: the notices that were sent, and the nodes that are down. */
import { type DefinitionOf, defineKind, readRows, textField } from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import * as z from 'zod'
import { CHANNELS } from './config.ts'

/** A problem that was sent on a channel, and whose end was not sent yet. */
export const NOTICE = defineKind('hivemind-notice', {
  channel: z.enum(CHANNELS).describe('How it was sent.'),
  role: textField(63, 'The role that reports the problem; empty for the agents.'),
  type: textField(48, 'The type of the problem.'),
  object: textField(160, 'What it is about.'),
  severity: z.enum(['critical', 'warning', 'info']).describe('The worst severity that was sent.'),
  cause: textField(1_000, 'Its cause when it was sent.'),
  since: z.int().min(0).describe('When it began, in milliseconds since 1970.'),
  nodes: z.array(z.string().max(64)).max(16).describe('Nodes that reported it.')
})
export type Sent = DefinitionOf<typeof NOTICE>

export interface NotifierView {
  readonly logged: ReadonlyArray<{ readonly row: ResourceRow, readonly definition: Sent }>
  /** Names of the nodes that are unreachable. */
  readonly down: readonly string[]
}

export const selectView = ({ resources, members }: RoleState): NotifierView => ({
  logged: readRows(NOTICE, resources), down: members.filter(({ reachable }) => !reachable).map(({ name }) => name)
})
