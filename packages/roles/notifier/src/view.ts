/** What the role selects from the state: sent notices, the faults of channels, and the nodes that are down. */
import { type DefinitionOf, defineKind, readRows, textField } from '@hivemind/contracts'
import type { ResourceRow, RoleState } from '@hivemind/role'
import * as z from 'zod'
import { CHANNELS } from './config.ts'

/** A problem that was sent on a channel, and whose end was not sent yet; or a fault of a channel (`faults.ts`). */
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

/** How the names of the resources begin that are faults of channels. */
export const FAULT_PREFIX = 'fault-'

interface Logged {
  readonly row: ResourceRow
  readonly definition: Sent
}

export interface NotifierView {
  readonly logged: readonly Logged[]
  readonly faults: readonly Logged[]
  /** Names of the nodes that are unreachable. */
  readonly down: readonly string[]
}

export function selectView({ resources, members }: RoleState): NotifierView {
  const { logged = [], faults = [] } = Object.groupBy(readRows(NOTICE, resources), ({ row }) =>
    row.name.startsWith(FAULT_PREFIX) ? 'faults' : 'logged'
  )
  return { logged, faults, down: members.filter(({ reachable }) => !reachable).map(({ name }) => name) }
}
