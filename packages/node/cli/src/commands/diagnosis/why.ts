/** `hivemind why`: asks the agent what is wrong with an object, and how the object came to its state. */
import type { Client, Explanation, Reply } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import type { WhyExtension } from '@hivemind/command/clients'
import { type Answer, explanationsText, localZone, withRoleErrors } from '@hivemind/command/health'
import { resultOf, showOrWatch } from '@hivemind/command/output'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'

export const why = defineCommand({
  name: 'why',
  about: 'Troubleshoot a route, application, node, role or other object: show the root cause and its history.',
  details:
    'The output starts with the problems of the object and its dependencies, root cause first. It then traces the ' +
    'latest changes back to a person or a measurement, even for removed objects, and lists the problems that ended ' +
    "in the last day. If several objects have the name, all are shown. The command reads this agent's log, and needs " +
    'no quorum. "hivemind log show" shows an entry, "hivemind log search --object" all of them, and "hivemind member ' +
    'why" the evidence that a node is unreachable.',
  examples: [
    'hivemind why shop.example.com',
    'hivemind why app/shop',
    'hivemind why role/nginx',
    'hivemind why node/b -o json'
  ],
  operands: [{ name: 'OBJECT', about: 'NAME, KIND/NAME, node/NAME, an ID, or the host and path of a route.' }],
  options: {},
  watches: true,
  async run({ operands: [object = ''] }, context) {
    const client = await context.client()
    const extensions = await ROLE_CLIENTS.extensionsOf('why')
    const names = [object, ...extensions.flatMap(({ objectNames }) => objectNames?.(object) ?? [])]
    return await showOrWatch(context, async () => {
      const reply = await askWhy(client, names)
      const items = await Promise.all(
        reply.items.map(
          async one => await withLoggedErrors(context, await withAdvice(context, one, extensions), extensions)
        )
      )
      return resultOf({ ...reply, items }, style => explanationsText(items, style))
    })
  }
})

/** Only the remedy of the first cause is shown. */
async function withAdvice(
  context: Context,
  explanation: Explanation,
  extensions: readonly WhyExtension[]
): Promise<Explanation> {
  let [first, ...others] = explanation.causes ?? []
  if (first === undefined) return explanation
  for (const { advise } of extensions) first = (await advise?.(context, first)) ?? first
  return { ...explanation, causes: [first, ...others] }
}

/** Add the error of a failing role, or the lines of logs with which the client of a role can explain a failure. */
async function withLoggedErrors(
  context: Context,
  explanation: Explanation,
  extensions: readonly WhyExtension[]
): Promise<Answer> {
  const [first] = await withRoleErrors(context, explanation.causes?.slice(0, 1) ?? [])
  if (first?.logged !== undefined) return { ...explanation, logged: first.logged }
  for (const { loggedErrors } of extensions) {
    const logged = await loggedErrors?.(context, explanation)
    if (logged !== undefined) return { ...explanation, logged }
  }
  return explanation
}

/** @throws the error for the first name, if none is known */
async function askWhy(client: Client, names: readonly string[]): Promise<Reply<'why'>> {
  let unknown: unknown
  for (const object of names) {
    try {
      return await client.call('why', { query: { object, zone: localZone() } })
    } catch (error) {
      if (!(error instanceof HivemindError) || error.code !== 'HIVE_NOT_FOUND') throw error
      unknown ??= error
    }
  }
  throw unknown
}
