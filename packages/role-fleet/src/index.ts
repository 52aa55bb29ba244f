/**
 * The role `fleet`: provisioning and scaling. It creates machines at a provider when free connections run low, and
 * deletes them when nobody needs them. See README.md.
 */
import { openServers } from '@hivemind/clouds'
import { notify } from './budgets/notifier.ts'
import { local } from './local/local.ts'
import { fleetRole } from './role.ts'

export const role = fleetRole({
  now: Date.now,
  notify,
  async openProvider (name, context) {
    if (name !== 'local') return await openServers(name, context)
    const settings = context.config.providers.local
    if (settings === undefined) throw new Error('the settings of the role have no provider "local"')
    return local(settings)
  }
})
