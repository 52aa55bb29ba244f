/** Reads what a configuration is compared with. */
import type { Client } from '@hivemind/api'
import type { Context } from '@hivemind/command'
import { warnIfStale } from '@hivemind/command/output'
import type { Cluster, Section } from './section.ts'

export async function readCluster (context: Context, client: Client, sections: readonly Section[]): Promise<Cluster> {
  const rowsOf = async (kind: string) =>
    [kind, (await client.call('resource-list', { query: { kind } })).items] as const
  const [roles, jobs, kinds, members, secrets, resources] = await Promise.all([
    client.call('role-list', {}), client.call('cron-list', {}), client.call('kind-list', {}),
    client.call('member-list', {}), client.call('secret-list', {}),
    Promise.all(sections.flatMap(({ kind }) => kind ?? []).map(rowsOf))
  ])
  warnIfStale(context, roles.meta)
  return {
    roles: roles.items, jobs: jobs.items, kinds: kinds.items, resources: new Map(resources),
    nodes: members.items.map(({ name }) => name), secrets: secrets.items.map(({ name }) => name)
  }
}
