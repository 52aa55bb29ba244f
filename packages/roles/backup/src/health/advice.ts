/** What to do about a damaged repository. Pure. */
import { hivemind, type Step, step } from '@hivemind/role'

export const repairStep = (subject: string): Step =>
  step('Create a new repository next to it (nothing is deleted): ', hivemind`backup repair ${subject}`)

export const ONLY_DAMAGED = {
  cause: 'all backups of its data are in a damaged folder',
  remedy:
    'Restore one, with --salvage if necessary, and back it up again. If nobody needs them, delete that folder, ' +
    'and repeat hivemind backup enable with --forget-missing'
} as const
