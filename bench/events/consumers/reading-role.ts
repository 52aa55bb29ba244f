/** The role whose consumer is measured. Positions outlive a role, so each reading has a role with a new name. */
import { defineRole, type Role } from '@hivemind/role'
import { z } from 'zod'
import { Meter, order, type Reading } from './meter.ts'

export function readingRole(reading: Reading): Role {
  const { name, topic } = reading
  const meter = new Meter(reading)
  return defineRole({
    name,
    version: '1.0.0',
    holders: 'one',
    config: z.object({}),
    select: () => 0,
    reconcile() {},
    consumes: {
      [name]: {
        events: { [`bench.${topic}`]: order },
        ...(topic === 'backlog' ? { from: 'oldest' } : {}),
        apply: events => meter.take(events)
      }
    }
  })
}
