/** The log level and the trace of an agent, and its report for a bug. */
import * as z from 'zod'
import { milliseconds, nodeId, time } from './primitive.ts'
import { debugState, status } from './status.ts'

const until = time.nullable().meta({ description: 'When it ends by itself; null if it does not.' })

export const debugSettings = z.object({
  node: z.string(),
  log: z.object({
    level: z.string(), configured: z.string().meta({ description: 'The level of agent.json.' }), until
  }),
  trace: z.object({
    on: z.boolean(),
    file: z.string().meta({ description: 'Its path on that node.' }),
    until,
    inRaft: z.boolean().meta({ description: 'Whether the node takes part in Raft; otherwise it has nothing to trace.' }),
    problem: z.string().meta({ description: 'Why the last trace ended early, or empty.' })
  })
}).meta({ id: 'DebugSettings' })
export type DebugSettings = z.output<typeof debugSettings>

export const debugReport = z.object({
  status,
  state: debugState,
  peers: z.array(z.object({ id: nodeId, connected: z.boolean(), rttMs: milliseconds.nullable() })),
  metrics: z.string().meta({ description: 'Those of the agent, without those of roles and problems.' }),
  log: z.array(z.record(z.string(), z.json())).nullable().meta({
    description: 'The end of the agent\'s log, with known messages and fields only; null if it cannot read its log.'
  })
}).meta({ id: 'DebugReport' })
export type DebugReport = z.output<typeof debugReport>
