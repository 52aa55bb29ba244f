/** What a node says about a guest whose disks it keeps. Pure. */
import type { GuestFact } from '../../shared/facts.ts'
import type { KeptFact } from '../../shared/kept.ts'
import type { Vm } from '../../shared/vm.ts'
import { NO_FACT, shortDefinition } from '../guests/guest-report.ts'
import type { NodeServices } from '../guests/services.ts'

/**
 * @param vm - as the log has it
 * @param startedWith - the definition of its last start here
 */
export function guestFactOf (
  kept: KeptFact, vm: Vm | null, startedWith: Readonly<Record<string, unknown>>,
  { self, unknownGuests }: Pick<NodeServices, 'self' | 'unknownGuests'>
): GuestFact {
  const { id, name, why, install, origin, run } = kept
  const fact = { ...NO_FACT, kept }
  if (vm !== null) {
    const isAsked = vm.parent === self || vm.moveTo === self
    const problem = isAsked ? `its disks on this node are kept, because ${why}; see hivemind vm disks` : ''
    return { ...fact, state: 'unknown', problem, refused: isAsked && vm.moveTo !== '' ? vm.move : 0 }
  }
  if (run === null) return fact
  const started = shortDefinition(startedWith)
  const unknown = { id, name, definition: started ?? {}, adopt: unknownGuests() === 'adopt' && started !== null }
  return { ...fact, state: 'running', install, origin, run, ...unknownGuests() === 'ignore' ? {} : { unknown } }
}
