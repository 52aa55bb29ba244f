/** `hivemind problems`. */
import { INCOMPLETE, verdictOf } from '@hivemind/api/health'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { defineCommand, timeIn } from '@hivemind/command'
import { endedText, problemsText, reasonText } from '@hivemind/command/health'
import { resultOf, showOrWatch, type Style } from '@hivemind/command/output'

export const problems = defineCommand({
  name: 'problems',
  about: 'List all that is wrong in the cluster, with the cause and what to do.',
  details: 'critical: users are affected. warning: they will be. info: worth knowing, and the cluster is healthy. A ' +
    'problem is listed when it has lasted ten seconds, and until it has been gone for 15. The exit code is 0 also ' +
    'with problems, and 7 when no voter answers, so that the list is incomplete. For monitoring, use hivemind-lite ' +
    'health.',
  examples: ['hivemind problems', 'hivemind problems --since 12h', 'hivemind problems -w', 'hivemind problems -o json'],
  operands: [],
  options: {
    since: {
      kind: 'text', value: 'TIME',
      about: 'Also list the problems that have ended since then: an age such as 12h, or a time. They are kept 30 days.'
    }
  },
  watches: true,
  async run ({ options }, context) {
    const since = options.since === undefined ? null : new Date(Math.max(0, timeIn('--since', options.since))).toJSON()
    const client = await context.client()
    let exit: ExitCode = EXIT.ok
    return await showOrWatch(
      context,
      async () => {
        const [reply, status] = await Promise.all([
          client.call('problem-list').catch(explainOldAgent('0.1.2', 'knows no problems')), client.call('status')
        ])
        const past = since === null ? null : await client.call('problem-history', { query: { since } })
          .catch(explainOldAgent('0.1.3', 'keeps no history of problems'))
        const { items } = reply
        const complete = reply.complete && past?.complete !== false
        exit = complete ? EXIT.ok : EXIT.degraded
        const verdict = verdictOf(status.item, status.meta)
        const unlisted = verdict.reasons.filter(({ rule, listed }) => !listed && rule !== 'incomplete')
        const presentText = (style: Style): string => [
          problemsText(items, style), ...unlisted.map(reason => reasonText(reason, style)), complete ? '' : INCOMPLETE
        ].filter(text => text !== '').join('\n') || 'no problems'
        const shown = resultOf(reply, style => since === null || past?.complete !== true
          ? presentText(style)
          : `${endedText(past.items, since, style)}\n\nNow:\n${presentText(style)}`)
        return { ...shown, more: { complete, verdict, ...past !== null && { ended: past.items } } }
      },
      () => exit
    )
  }
})

const explainOldAgent = (release: string, lack: string) => (error: unknown): never => {
  if (!(error instanceof HivemindError) || error.code !== 'HIVE_API_NO_ROUTE') throw error
  const hint = 'Upgrade it, or ask a node that is upgraded: hivemind upgrade status.'
  throw new HivemindError({ ...error.details, message: `this agent is older than ${release}, and ${lack}`, hint })
}
