/** What the inventory assigns to a node. */
import { defineKind } from '@hivemind/role'
import { z } from 'zod'

/** Each resource is named after the ID of its node, because a replacement has the same name as its predecessor. */
export const HOST = defineKind('host', {
  serverId: z.int().min(1).describe('A small number that no other member has.')
})
