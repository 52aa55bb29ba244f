/** A check of `hivemind doctor --production`: whether anybody is told of problems. */
import type { DoctorExtension } from '@hivemind/command/clients'
import type { CheckRow } from '@hivemind/command/health'
import { type Channel, SECRETS } from '../config.ts'
import { problem } from '../problem-types.ts'

const ROLE = 'hivemind-notifier'

interface Secret {
  readonly name: string
  readonly roles: readonly string[]
}

export const doctor: DoctorExtension = {
  async productionChecks(roles, client) {
    const role = roles.find(({ name }) => name === ROLE)
    return [
      role === undefined
        ? [
            'notices',
            'warning',
            'no alerts are sent for problems, unless Prometheus monitors the cluster',
            `Send email or webhooks: hivemind role enable ${ROLE}`
          ]
        : noticesRow(role.config, (await client.call('secret-list')).items)
    ]
  }
}

/** The row of an enabled notifier. A channel that is set up and fails is a problem, which `doctor` always lists. */
export function noticesRow(config: unknown, secrets: readonly Secret[]): CheckRow {
  const hasSecret = (channel: Channel): boolean =>
    secrets.some(({ name, roles }) => name === SECRETS[channel] && roles.includes(ROLE))
  if (hasSecret('webhook') || (hasSecret('mail') && 'mail' in Object(config))) return ['notices', 'ok', 'enabled']
  const { cause, steps } = problem('no-channel', `role/${ROLE}`, {})
  return ['notices', 'warning', cause, steps]
}
