/**
 * Obtains the user's consent to losses: from `--accept`, or from a question at a terminal. `--yes` is no consent,
 * because a script passes it without knowing what will be lost.
 */
import type { Client, RouteName } from '@hivemind/api'
import { HivemindError, type Loss, lossesOfError, lossId, lossRefusal, refusedLosses } from '@hivemind/base'
import { isDryRun } from '../call-record.ts'
import type { Context } from '../context.ts'
import { lossLines } from '../terminal/progress.ts'
import { agrees, canAsk } from './questions.ts'

type Asker = Pick<Context, 'io' | 'output' | 'progress' | 'accepted'>

/** The refusal as the command line words it, with the option that accepts these losses. */
export function lossError(refused: readonly Loss[]): HivemindError {
  const list = refused.map(lossId).join(',')
  return new HivemindError(
    lossRefusal(refused, `If you mean this, add: --accept ${list.includes('*') ? `'${list}'` : list}`)
  )
}

/**
 * Return when the user has accepted all these losses. The command's later requests accept them too.
 *
 * @param dryRun - shows the refusal that a script would get, and asks nothing
 * @throws {HivemindError} HIVE_LOSS_REFUSED
 */
export async function requireAccepted(
  context: Asker,
  losses: readonly Loss[],
  { dryRun }: { readonly dryRun?: boolean | undefined } = {}
): Promise<void> {
  const refused = refusedLosses(losses, context.accepted)
  if (refused.length > 0 && (dryRun === true || !(await agreesTo(context, refused)))) throw lossError(refused)
  for (const loss of losses) context.accepted.add(lossId(loss))
}

async function agreesTo(context: Asker, losses: readonly Loss[]): Promise<boolean> {
  if (!canAsk(context)) return false
  context.progress.clear()
  for (const line of ['This would lose something:', ...lossLines(losses)]) context.progress.print(line)
  return await agrees(context, 'Go on?')
}

/** Wrap a client, so that it repeats a request that was refused for losses once the user has accepted them. */
export function withConsent(client: Client, context: Asker, methodOf: (route: RouteName) => string): Client {
  return {
    ...client,
    call: async (route, ...given) => {
      const [args = {}, options] = given as [Partial<Record<'body' | 'query', { accept?: string[] }>>?, object?]
      const part = methodOf(route) === 'DELETE' ? 'query' : 'body'
      return await sendWithConsent(context, isDryRun(args), async accept => {
        if (accept.length === 0) return await client.call(route, ...given)
        const all = [...accept, ...(args[part]?.accept ?? [])]
        const fields = { ...args[part], accept: part === 'query' ? all.join(',') : all }
        return await client.call(route, ...([{ ...args, [part]: fields }, options] as unknown as typeof given))
      })
    },
    askRole: async request =>
      await sendWithConsent(
        context,
        request.dryRun === true,
        async accept => await client.askRole({ ...request, accept: [...accept, ...(request.accept ?? [])] })
      )
  }
}

/** The first request accepts nothing, because release 0.1.8 rejects that field. */
async function sendWithConsent<Reply>(
  context: Asker,
  dryRun: boolean,
  send: (accept: readonly string[]) => Promise<Reply>
): Promise<Reply> {
  const sent = new Set<string>()
  for (;;) {
    try {
      return await send([...sent])
    } catch (error) {
      const losses = lossesOfError(error).filter(loss => !sent.has(lossId(loss)))
      if (losses.length === 0) throw error
      const isNamed = losses.every(loss => context.accepted.has(lossId(loss)))
      // The cluster lists many losses as a group, and only it knows whether the user has named each of them.
      const untried = isNamed ? new Set<string>() : context.accepted.difference(sent)
      if (untried.size === 0) await requireAccepted(context, losses, { dryRun })
      for (const id of untried.size === 0 ? losses.map(lossId) : untried) sent.add(id)
    }
  }
}

/**
 * Send a request again, accepting the losses for which it is refused, until it passes. This finds all losses of a dry
 * run together with its result.
 *
 * @param send - gets no `accept` the first time, because release 0.1.8 rejects that field
 */
export async function tryAccepting<Result>(
  send: (accept: string[] | undefined) => Promise<Result>
): Promise<{ readonly result: Result; readonly losses: readonly Loss[] }> {
  const found = new Map<string, Loss>()
  for (;;) {
    try {
      const result = await send(found.size === 0 ? undefined : [...found.keys()])
      return { result, losses: [...found.values()] }
    } catch (error) {
      const unknown = lossesOfError(error).filter(loss => !found.has(lossId(loss)))
      if (unknown.length === 0) throw error
      for (const loss of unknown) found.set(lossId(loss), loss)
    }
  }
}
