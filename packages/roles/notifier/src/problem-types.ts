/** The types of problems that the role reports. Pure. */
import { defineProblem, hivemind, problemFactory, step } from '@hivemind/role'
import { type Channel, HEARTBEAT_SECRET, SECRETS } from './config.ts'

export const problemTypes = {
  'no-channel': defineProblem({
    about: ['role'],
    severity: 'warning',
    meaning: 'Neither a webhook nor mail is set up.',
    advice: '[Set the secret of one](../how-to/monitoring.md#alerts-by-webhook-or-mail).',
    cause: () => 'no notices are sent, because neither a webhook nor mail is set up',
    remedy: () => [step('Set a webhook URL: ', hivemind`secret set ${SECRETS.webhook} --roles hivemind-notifier`)]
  }),

  'not-sent': defineProblem({
    about: ['channel'],
    severity: 'warning',
    meaning: 'Notices cannot be sent.',
    advice: 'Correct the secret, then run `notice test`.',
    cause: ({ channel, why }: { channel: Channel; why: string }) => `notices cannot be sent by ${channel}: ${why}`,
    remedy: ({ channel }) => [
      step(`Correct the secret ${SECRETS[channel]} or the settings, and test it: `, hivemind`notice test`)
    ]
  }),

  'heartbeat-fails': defineProblem({
    about: ['channel'],
    severity: 'warning',
    afterMs: 30_000,
    meaning: 'The monitor does not accept the [heartbeat](../how-to/monitoring.md#an-alarm-for-a-dead-cluster).',
    advice: 'Check the monitor and the secret, then run `notice test`.',
    cause: (why: string) => `the heartbeat cannot be sent: ${why}`,
    remedy: () => [step(`Check the monitor and the secret ${HEARTBEAT_SECRET}, and test it: `, hivemind`notice test`)]
  }),

  'recipient-refused': defineProblem({
    about: ['channel'],
    severity: 'warning',
    meaning: 'The mail server refuses a recipient.',
    advice: 'Correct the setting `mail`.',
    cause: (refused: readonly string[]) => `the mail server refuses ${refused.join(', ')}`,
    remedy: () => [step('Correct the setting mail: ', hivemind`role update hivemind-notifier --set mail=JSON`)]
  })
}

export const problem = problemFactory(problemTypes)
