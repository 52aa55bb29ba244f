/**
 * Admission: during a rolling update, the agent asks balancers whether an updated instance works and gets traffic.
 *
 * A balancer is any role that performs the capability, and answers the ask of that name on each of its nodes.
 */
import * as z from 'zod'
import { SERVICE_NAME } from '../state/services.ts'

export const ADMISSION = {
  capability: 'services.admission/1',
  ask: 'admission',
  input: z.object({
    service: z.string().regex(SERVICE_NAME),
    /** Name of the node that offers the instance. */
    node: z.string().max(256),
    port: z.int().min(1).max(65_535),
    /** The time since the new version became ready. */
    waitedMs: z.number().min(0)
  }),
  /** `untested`: nothing tests this service. `waiting`: it may pass later. `failed`: it gave a wrong answer. */
  answer: z.object({ state: z.enum(['untested', 'admitted', 'waiting', 'failed']), reason: z.string().default('') })
} as const
export type AdmissionInput = z.output<typeof ADMISSION.input>
export type Admission = z.output<typeof ADMISSION.answer>
