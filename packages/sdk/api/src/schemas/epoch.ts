/** The epoch and its history. */
import * as z from 'zod'
import { written } from './envelope.ts'
import { count, epoch as epochNumber, index, time } from './primitive.ts'

export const epochState = z.object({
  epoch: epochNumber,
  lineage: count,
  history: z.array(z.object({ epoch: epochNumber, index, at: time, reason: z.string(), actor: z.string() })),
  tombstones: count
}).meta({ id: 'Epoch' })
export type EpochState = z.output<typeof epochState>
export const epochBumped = written.meta({ id: 'EpochBumped' })
