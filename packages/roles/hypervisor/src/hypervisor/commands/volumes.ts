/** `hivemind volume confirm`. The volume's own node answers it, because it is needed when there is no quorum. */
import { type Ask, type CommandInput, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import type { VolumeConfirmations } from '../controllers/volumes/confirmations.ts'

export const confirmAsk = (confirmations: Pick<VolumeConfirmations, 'confirm'>): Ask =>
  defineAsk(
    z.strictObject({ name: z.string().min(1).max(128).describe('Name of the volume.') }),
    ({ name }, { self, dryRun }) => ({ message: confirmations.confirm(name, self.name, dryRun) }),
    { local: true, needs: 'admin', ownNode: true, dryRun: true, audit: ({ name }) => name }
  )

export const volumeCommands: Readonly<Record<string, CommandInput>> = {
  'volume confirm': {
    about: "Start a volume's containers even though its standby may have been promoted.",
    details:
      'After a boot, a volume with a standby waits for a quorum. Run this on its node if you know that the standby ' +
      'was not promoted. If it was, the containers serve old data, and their writes will be missing when the other ' +
      'nodes return. The command does not wait for the containers to start.',
    arguments: ['name'],
    columns: ['message'],
    examples: ['hivemind volume confirm shop_data']
  }
}
