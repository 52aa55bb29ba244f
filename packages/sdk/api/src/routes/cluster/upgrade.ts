/** The route that finishes an upgrade. */
import { one, written } from '../../schemas/envelope.ts'
import { reasonBody } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

export const routes = {
  'upgrade-finish': {
    about: 'Record that no node will go back to an earlier release. The command also updates the shipped roles.',
    method: 'POST',
    path: '/v1/upgrade/finish',
    permission: 'admin',
    body: reasonBody,
    response: one('UpgradeRecorded', written),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
