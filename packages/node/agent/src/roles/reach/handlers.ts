/** What agents answer about the roles on their nodes: to their own callers, and to other agents. */
import type { NodeId } from '@hivemind/base'
import { OLD_WORDS, shippedRoleAt } from '@hivemind/catalogue'
import { type Control, checkRemoteAsker, checkVoterOnly } from '@hivemind/control'
import type { Contents } from '@hivemind/feed'
import { LIST_COMMANDS } from '@hivemind/role/protocol'
import type { CallHandler } from '../../calls/peer-calls.ts'
import type { Roles } from '../roles.ts'
import { parseFacts } from '../state-updates.ts'
import { type AskGuard, answerAsks } from './answers.ts'
import { ASK_WITH_SCOPE, ASK_WITH_TERMS } from './call-names.ts'

interface AboutRole { readonly role: string, readonly withPrograms?: boolean, readonly topic?: string }

export interface NodeFacts {
  /** When the node published them, by its clock. */
  readonly at: number
  readonly facts: Readonly<Record<string, unknown>>
}

export interface HandlerNeeds {
  readonly roles: () => Promise<Roles>
  /** Facts that this node publishes on a topic; null for none. */
  readonly ownFacts: (topic: string) => Pick<Contents, 'at' | 'facts'> | null
  readonly self: NodeId
  readonly audit: AskGuard['audit']
  readonly control: () => Readonly<Control>
}

const LIST_MS = 5_000

const askHandler = ({ roles, self, control, audit }: HandlerNeeds): CallHandler => answerAsks(
  async ({ role, ask, input, deadlineMs, ...terms }) =>
    await (await roles()).ask(role, ask, input, terms.readsOnly, deadlineMs, terms),
  self, // What a role on this node writes for its own callers is checked by the leader.
  {
    ofRole: (from, role) => checkRemoteAsker(control(), from, role),
    ofRights: from => checkVoterOnly(control(), from, 'ask for that without a token'),
    nameOf: node => control().members.get(node)?.name ?? node, audit
  }
)

/**
 * The program of 0.1.1 runs the first command of a name that it is told about, so a newer word of a shipped role would
 * hide that of a team. Later programs have these in their catalogue.
 */
async function listedCommands ({ roles, control }: HandlerNeeds, role: string): Promise<unknown> {
  const commands = await (await roles()).ask(role, LIST_COMMANDS, {}, true, LIST_MS) as Array<{ readonly name: string }>
  const source = control().roles.get(role)?.source
  if (source === undefined || shippedRoleAt(source) === undefined) return commands
  return commands.filter(({ name }) => OLD_WORDS.has(name.includes(' ') ? name.slice(0, name.indexOf(' ')) : role))
}

export const roleCallHandlers = (
  needs: HandlerNeeds
): Readonly<Record<string, CallHandler>> => ({
  'role-ask': askHandler(needs),
  [ASK_WITH_TERMS]: askHandler(needs),
  [ASK_WITH_SCOPE]: askHandler(needs),

  /**
   * The status of its process, with its latest output and, if asked, that of its programs; null when it does not run.
   * Programs write such things as the URLs of clients, so another node gets that only if it votes.
   */
  async * 'role-status' (input, from) {
    const [{ role, withPrograms }, roles] = [input as AboutRole, await needs.roles()]
    const status = roles.localStatus(role)
    const mayRead = from === needs.self || needs.control().voters.includes(from)
    yield status !== null && withPrograms === true && mayRead
      ? { ...status, programs: roles.programOutput(role) }
      : status
  },

  async * 'role-commands' (input) { yield await listedCommands(needs, (input as AboutRole).role) },

  async * 'role-facts' (input) {
    const own = needs.ownFacts((input as AboutRole).topic ?? '')
    yield own === null ? null : { at: own.at, facts: parseFacts(own.facts) } satisfies NodeFacts
  }
})
