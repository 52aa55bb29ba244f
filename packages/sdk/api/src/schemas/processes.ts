/** Processes with their desired and actual state. */
import * as z from 'zod'
import { template } from '../requests/processes.ts'
import { roleName } from '../requests/roles.ts'
import { written } from './envelope.ts'
import { count, index, nodeId, time } from './primitive.ts'

const states = ['STARTING', 'ONLINE', 'STOPPING', 'OFFLINE', 'FAILED', 'UNKNOWN'] as const
const state = z.enum(states)
export type ProcessState = z.output<typeof state>

export const process = z.object({
  id: z.string().meta({ description: 'Empty in a dry run.' }),
  name: z.string(),
  node: z.string().meta({ description: 'Name of its node; empty if the node was removed.' }),
  nodeId: z.string(),
  role: roleName,
  template,
  instance: z.int().min(1),
  managed: z.boolean().meta({ description: 'Whether hivemind starts and stops it, or only watches it.' }),
  wanted: z.enum(['online', 'offline', 'watched']),
  state: state.meta({
    description: 'The actual state; UNKNOWN while the node is unreachable or has not reported it yet.'
  }),
  last: state.meta({ description: 'The last reported state, even if the node is unreachable.' }),
  settled: z.boolean().meta({ description: 'Whether the node has acted on the current desired state.' }),
  since: time.nullable(),
  pid: z.int().nullable(),
  ends: count.meta({ description: 'Consecutive exits within a minute of their start.' }),
  problem: z.string(),
  endpoints: z.array(z.object({ name: z.string(), port: z.int() })),
  command: z.array(z.string()).meta({ description: 'Program and arguments; empty if it is not managed.' }),
  environment: z.record(z.string(), z.string()),
  settings: z.record(z.string(), z.string()),
  stop: z.object({ signal: z.string(), ms: z.int(), kills: z.boolean() }),
  user: z.string().nullable().default(null).meta({
    description: 'Account to run as; null for the account of the agent.'
  }),
  keys: z.array(z.string()),
  version: z.int().min(0),
  changedIndex: index,
  changedAt: time
}).meta({ id: 'Process' })
export type Process = z.output<typeof process>

/** The log position; null for a dry run. */
const place = written.nullable()
export const processesWritten = z.object({
  place,
  node: z.object({ id: nodeId, name: z.string() }),
  enabled: z.array(z.string()).meta({ description: 'Roles that were newly enabled on the node.' }),
  processes: z.array(process)
}).meta({ id: 'ProcessesWritten' })
export type ProcessesWritten = z.output<typeof processesWritten>

export const processWritten = z.object({ place, process }).meta({ id: 'ProcessWritten' })
export type ProcessWritten = z.output<typeof processWritten>

export const printed = z.object({
  name: z.string(), lines: z.array(z.string()).meta({ description: 'Oldest first.' })
}).meta({ id: 'ProcessLines' })

export const drained = z.object({
  place,
  member: z.object({ id: nodeId, name: z.string() }),
  draining: z.boolean(),
  roles: z.array(z.string()).meta({ description: 'Roles that move to other members.' })
}).meta({ id: 'MemberDrained' })
