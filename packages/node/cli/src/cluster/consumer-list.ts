/** Reads the consumers of all roles, for `hivemind consumers` and `hivemind-lite consumers`. */
import type { Meta, Reply, RoleNode } from '@hivemind/api'
import { allConsumerRows, type ConsumerRow } from '@hivemind/api/consumer-rows'
import { HivemindError } from '@hivemind/base'

export async function readConsumers(
  { items: roles, meta }: Reply<'role-list'>,
  readNodes: (params: { readonly name: string }) => Promise<Reply<'role-nodes'>>
): Promise<{ readonly kind: 'ConsumerList'; readonly items: readonly ConsumerRow[]; readonly meta: Meta }> {
  async function nodesOf(name: string): Promise<readonly RoleNode[]> {
    try {
      return (await readNodes({ name })).items
    } catch (error) {
      if (error instanceof HivemindError) return []
      throw error
    }
  }
  return { kind: 'ConsumerList', items: await allConsumerRows(roles, nodesOf), meta }
}
