/**
 * What the checkers are told about tasks, cron jobs and role holders.
 *
 * Pure.
 */
import type { Index } from '@hivemind/base'
import { type Envelope, grantsOf, type KnownEnvelope } from '@hivemind/control'
import { observe, tally } from '../../simulation.ts'
import type { KernelNode } from '../node.ts'
import type { KernelSimulation } from '../simulation.ts'
import { everyMs } from './cron-jobs.ts'

/** Called for each entry that took effect, on every node. */
export function observeTaskEntry(sim: KernelSimulation, node: KernelNode, index: Index, envelope: Envelope): void {
  const { type, body } = envelope as KnownEnvelope
  const { id, kernel } = node
  if (type === 'role-granted' && kernel !== null) {
    const { role, member } = body
    tally(sim, 'grants applied')
    // The current state may be later than the entry; there must be one holder in any case.
    const holders = grantsOf(kernel.control, role).map(grant => grant.member)
    observe(sim, { type: 'granted', node: id, role, member, index, holders })
  }
  if (type === 'role-wrote') {
    const { role, member, fence } = body
    observe(sim, { type: 'acted', node: id, role, member, fence: fence as Index, index })
  }
  if (type === 'cron-ticked') {
    const { id: job, scheduled, after, missed, run } = body
    tally(sim, run ? 'cron ticks applied' : 'cron ticks applied without a run')
    observe(sim, { type: 'ticked', node: id, job, everyMs: everyMs(job), scheduled, after, missed, run, index })
  }
}
