/** What is different for the replicas of applications. The deployer gives their orders, and replaces them. Pure. */
import type { GuestFact } from '../../shared/facts.ts'
import type { Vm, VmFields } from '../../shared/vm.ts'
import { expectNoReplacement } from '../replacements/sets.ts'
import type { Revision } from '../revise.ts'
import type { Host, PlacementView } from '../view.ts'
import { groupOf } from '../volumes/groups.ts'

/** Only a replica with volumes or a shared network namespace moves, since its group does. */
export const isReplaceable = ({ replica, volumes = [] }: Vm): boolean =>
  replica !== undefined && volumes.length === 0 && replica.runtime?.networkOf === undefined

/** A move would keep it from running to its end. */
export const isPendingJob = ({ replica, wanted, run }: Vm): boolean =>
  replica?.job === true && (wanted === 'running' || run === 0)

/** @throws when a job has to move with that guest or volume */
export function expectNoPendingJob (vm: Vm, view: Pick<PlacementView, 'vms'>): void {
  const job = groupOf(vm, view).find(isPendingJob)
  if (job === undefined) return
  throw new Error(`the job ${job.name} would move with ${vm.name}, which ends it for good. Wait until it has ended. ` +
    'Nothing was changed')
}

/** @returns null when it is revised like other guests */
export function reviseReplica (vm: Vm, fact: GuestFact | undefined, { isDraining }: Host): Revision | null {
  if (vm.type !== 'replica' || fact?.state !== 'stopped' || vm.run === 0) return null
  // In the log, so that the result of a job outlives its node.
  if (vm.wanted === 'running' && fact.ended === vm.run)
    return { change: { wanted: 'stopped', ready: false, ...fact.exit && { exit: fact.exit } }, reason: 'it has ended' }
  return isDraining && isReplaceable(vm) && vm.wanted === 'stopped' && vm.installed
    ? { change: { installed: false }, reason: 'it is stopped, and its node is drained' }
    : null
}

const gistOf = (text: string): string => text.replace(/[\d.]+/g, '').slice(0, 300)

/** Free space changes all the time, and is no news. */
export const isSameRefusal = (one: string, other: string): boolean => gistOf(one) === gistOf(other)

/** The deployer reads in the log why a replica gets no node. */
export function noteRefusal (vm: Vm, explain: () => string): Revision | null {
  if (vm.type !== 'replica') return null
  const problem = `no node can run it: ${explain()}`.slice(0, 500)
  return isSameRefusal(problem, vm.problem) ? null : { change: { problem }, reason: problem }
}

/** @throws for a replica */
export function expectNoReplica ({ name, replica }: Vm): void {
  if (replica === undefined) return
  throw new Error(`${name} is a replica of the application ${replica.application}; change that with hivemind apply, ` +
    'or hivemind app restart, scale or remove. Nothing was changed')
}

const MOVE_FIELDS: ReadonlySet<string> = new Set(['moveTo', 'move', 'problem', 'task'])

/** @throws unless users may give this order */
export function checkOrder (vm: Vm, change: Partial<VmFields>): void {
  expectNoReplacement(vm)
  if (vm.replica?.job === true && change.wanted === 'stopped') return // Nothing else ends one that hangs.
  if (isReplaceable(vm) || Object.keys(change).some(field => !MOVE_FIELDS.has(field))) expectNoReplica(vm)
}
