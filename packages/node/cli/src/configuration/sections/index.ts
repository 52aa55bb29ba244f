/** All sections of a configuration, from the core and from the clients of roles, and the state that they read. */
import type { Client, Resource } from '@hivemind/api'
import type { Context } from '@hivemind/command'
import type { Cluster, Section } from '@hivemind/command/configuration'
import { warnIfStale } from '@hivemind/command/output'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'
import { cron } from './cron.ts'
import { roles } from './roles.ts'
import { teamKind } from './team-kinds.ts'

/** Gives the sections in the order in which they are written, with one section for each of these kinds of a team. */
export type SectionsWith = (teamKinds: Iterable<string>) => readonly Section[]

/** Roles come first, because they check the other entries. Cron jobs come last, because they may use any of them. */
export async function loadSections(): Promise<SectionsWith> {
  const ofRoles = (await ROLE_CLIENTS.extensionsOf('configuration')).toSorted((one, other) => one.order - other.order)
  return teamKinds => [roles, ...ofRoles, ...[...new Set(teamKinds)].sort().map(teamKind), cron]
}

/** Reads the resources of a section's kind. */
export type RowReader = (kind: string, section: Section) => Promise<readonly Resource[]>

export async function readCluster(
  context: Context,
  client: Client,
  sections: readonly Section[],
  rowsOf: RowReader
): Promise<Cluster> {
  const resources = new Map<string, readonly Resource[]>()
  // One after the other, because the agent cuts off large answers that wait while another one is parsed.
  for (const section of sections)
    if (section.kind !== undefined) resources.set(section.kind, await rowsOf(section.kind, section))
  const [enabled, jobs, kinds, members, secrets] = await Promise.all([
    client.call('role-list', {}),
    client.call('cron-list', {}),
    client.call('kind-list', {}),
    client.call('member-list', {}),
    client.call('secret-list', {})
  ])
  warnIfStale(context, enabled.meta)
  return {
    roles: enabled.items,
    jobs: jobs.items,
    kinds: kinds.items,
    resources,
    nodes: members.items.map(({ name }) => name),
    secrets: secrets.items.map(({ name }) => name)
  }
}
