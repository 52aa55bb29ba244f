/** `hivemind problems`. */
import { INCOMPLETE, verdictOf } from '@hivemind/api/health'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { defineCommand } from '../../framework/command.ts'
import { problemsText, reasonText } from '../../output/problems-text.ts'
import { resultOf } from '../../output/reply.ts'
import { showOrWatch } from '../../output/watch.ts'

export const problems = defineCommand({
  name: 'problems',
  about: 'List all that is wrong in the cluster, with the cause and what to do.',
  details: 'critical: users are affected. warning: they will be. info: worth knowing, and the cluster is healthy. A ' +
    'problem is listed when it has lasted ten seconds, and until it has been gone for 15. The exit code is 0 also ' +
    'with problems, and 7 when no voter answers, so that the list is incomplete. For monitoring, use hivemind-lite ' +
    'health.',
  examples: ['hivemind problems', 'hivemind problems -w', 'hivemind problems -o json'],
  operands: [],
  options: {},
  watches: true,
  async run (_given, context) {
    const client = await context.client()
    let exit: ExitCode = EXIT.ok
    return await showOrWatch(
      context,
      async () => {
        const [reply, status] =
          await Promise.all([client.call('problem-list').catch(explainOldAgent), client.call('status')])
        const { items, complete } = reply
        exit = complete ? EXIT.ok : EXIT.degraded
        const verdict = verdictOf(status.item, status.meta)
        const unlisted = verdict.reasons.filter(({ rule, listed }) => !listed && rule !== 'incomplete')
        const shown = resultOf(reply, style => [
          problemsText(items, style), ...unlisted.map(reason => reasonText(reason, style)), complete ? '' : INCOMPLETE
        ].filter(text => text !== '').join('\n') || 'no problems')
        return { ...shown, more: { complete, verdict } }
      },
      () => exit
    )
  }
})

function explainOldAgent (error: unknown): never {
  if (!(error instanceof HivemindError) || error.code !== 'HIVE_API_NO_ROUTE') throw error
  const hint = 'Upgrade it, or ask a node that is upgraded: hivemind upgrade status.'
  throw new HivemindError({ ...error.details, message: 'this agent is older than 0.1.2, and knows no problems', hint })
}
