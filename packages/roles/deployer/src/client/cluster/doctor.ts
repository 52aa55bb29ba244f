/** A check of `hivemind doctor --production`: whether each service has a health check. */
import type { Client } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { DoctorExtension } from '@hivemind/command/clients'
import type { CheckRow } from '@hivemind/command/health'
import { DEPLOYER } from '@hivemind/contracts'
import { someOf } from '../../lists.ts'

export const doctor: DoctorExtension = {
  productionChecks: async (roles, client) =>
    roles.some(({ name }) => name === DEPLOYER) ? [await servicesRow(client)] : []
}

async function servicesRow(client: Client): Promise<CheckRow> {
  try {
    const { item } = await client.call('role-look', { params: { name: DEPLOYER, ask: 'app-unchecked' }, query: {} })
    const names = item.answer as readonly string[]
    if (names.length === 0) return ['services', 'ok', 'every running service has a healthcheck']
    return [
      'services',
      'warning',
      `without a healthcheck: ${someOf(names)}`,
      'Give each one a "healthcheck" in its Compose file. Without one, a replica that hangs is not restarted.'
    ]
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return ['services', 'warning', `unknown: ${error.message}`, error.hint]
  }
}
