/** Broadcasts, as they are sent and received. */
import * as z from 'zod'
import { count, nodeId, time } from './primitive.ts'

export const sent = z.object({
  topic: z.string(),
  peers: count.meta({ description: 'Number of nodes that it was sent to directly. They forward it to the others.' })
})

export const broadcast = z.object({
  topic: z.string(),
  value: z.json(),
  from: z.object({ id: nodeId, name: z.string() }).meta({ description: 'The node that sent it, by its signature.' }),
  at: time.meta({ description: 'When it reached this node.' })
})
export type Broadcast = z.output<typeof broadcast>
