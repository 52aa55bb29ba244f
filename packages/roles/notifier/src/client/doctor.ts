/** A check of `hivemind doctor --production`: whether anybody is told of problems. */
import type { DoctorExtension } from '@hivemind/command/clients'

const ROLE = 'hivemind-notifier'

export const doctor: DoctorExtension = {
  productionChecks: async roles => [
    roles.some(({ name }) => name === ROLE)
      ? ['notices', 'ok', 'enabled']
      : ['notices', 'warning', 'nobody is told of problems, unless Prometheus watches the cluster',
          `Send mails or webhooks: hivemind role enable ${ROLE}`]
  ]
}
