/** `hivemind problems acknowledge` and `unacknowledge`. */
import { hash } from 'node:crypto'
import { type Client, type ClusterProblem, errorOf, type Resource } from '@hivemind/api'
import {
  ACKNOWLEDGEMENT_KIND, type Acknowledgement, didYouMean, EXIT, HivemindError, isOlder, readAcknowledgement
} from '@hivemind/base'
import { errorOf as cliErrorOf } from '../../errors.ts'
import { defineCommand } from '../../framework/command.ts'
import { usageError } from '../../framework/options.ts'
import { reasonOf, reasonOption, showWritten } from '../../output/reply.ts'
import { printable } from '../../output/terminal.ts'
import { formatDuration } from '../../output/units.ts'

type Identity = Pick<ClusterProblem, 'role' | 'type' | 'object'>

const objectOperand = { name: 'OBJECT', about: 'What the problem is about, as hivemind problems shows it.' } as const
const choiceOptions = {
  type: { kind: 'text', value: 'TYPE', about: 'Type of the problem, if the object has several.' },
  role: { kind: 'text', value: 'ROLE', about: 'Role that reports it, if several report that type.' }
} as const

export const problemsAcknowledge = defineCommand({
  name: 'problems acknowledge',
  about: 'Accept a problem for a while, so that it fails no health check and raises no alert.',
  details: 'This needs an admin. The problem stays listed, as info. It counts again when the time is up, when it gets ' +
    'worse or more nodes report it, and when it returns after it has ended. Repeat the command to extend the time.',
  examples: [
    'hivemind problems acknowledge node/d --reason "away for repair"',
    'hivemind problems acknowledge route/shop --type server-errors --for 2h'
  ],
  operands: [objectOperand],
  options: {
    ...choiceOptions,
    for: { kind: 'duration', value: 'TIME', default: '30d', minimum: 1_000, about: 'How long it lasts at most.' },
    reason: { ...reasonOption, about: 'Reason, shown with the problem.' }
  },
  async run ({ operands: [text = ''], options }, context) {
    const client = await context.client()
    await requireUpgrade(client)
    const problem = chosen((await client.call('problem-list')).items, text, options, 'problem')
    const { role, type, object, nodes, nodeCount } = problem
    const { severity } = problem.acknowledged ?? problem
    if (severity === 'info')
      throw usageError(`${type} of ${object} is only info`, 'It leaves the cluster healthy, so nothing is needed.')
    const forMs = Math.round(options.for)
    const definition =
      { role, type, object, severity, nodes, nodeCount, forMs, reason: options.reason ?? '' } satisfies Acknowledgement
    const name = `${type}-${hash('sha256', `${role} ${object}`, 'hex').slice(0, 12)}`
    const before = (await storedRows(client)).find(row => row.name === name)
    const body = { definition, ...reasonOf(options.reason) }
    const reply = before === undefined
      ? await client.call('resource-create', { body: { ...body, kind: ACKNOWLEDGEMENT_KIND, name } })
      : await client.call('resource-change', { params: { name: before.id }, body })
    showWritten(context, reply, `acknowledged ${type} of ${printable(object)}, for at most ${formatDuration(forMs)}`)
    if (role === '' && type === 'unreachable' && severity === 'critical')
      context.progress.hint('(health checks and alerts still tell that the quorum lacks a voter)')
    return EXIT.ok
  }
})

export const problemsUnacknowledge = defineCommand({
  name: 'problems unacknowledge',
  about: 'Let an acknowledged problem count again.',
  details: 'This needs an admin.',
  examples: ['hivemind problems unacknowledge node/d'],
  operands: [objectOperand],
  options: { ...choiceOptions, reason: reasonOption },
  async run ({ operands: [text = ''], options }, context) {
    const client = await context.client()
    const stored = (await storedRows(client)).flatMap(({ id, definition }) => {
      const read = readAcknowledgement(definition)
      return read === null ? [] : [{ ...read, id }]
    })
    const { id, type, object } = chosen(stored, text, options, 'acknowledged problem')
    const reply = await client.call('resource-remove', { params: { name: id }, query: reasonOf(options.reason) })
    showWritten(context, reply, `${printable(type)} of ${printable(object)} counts again`)
    return EXIT.ok
  }
})

const storedRows = async (client: Client): Promise<readonly Resource[]> =>
  (await client.call('resource-list', { query: { kind: ACKNOWLEDGEMENT_KIND } })).items

/** Older agents would store an acknowledgement, and go on reporting the problem. */
async function requireUpgrade (client: Client): Promise<void> {
  const behind = (await client.members())
    .filter(({ raft, condition, version }) => (raft === 'voter' || condition === 'self') && isOlder(version, '0.1.3'))
  if (behind.length === 0) return
  throw new HivemindError(cliErrorOf(
    'HIVE_CLI_MIXED_RELEASES',
    `acknowledgements need release 0.1.3 here and on all voters, and an older one runs on ${behind.map(({ name }) => name).join(', ')}`,
    { hint: 'Upgrade these nodes: hivemind upgrade status.' }
  ))
}

/** The only one that the command line names. @throws {HivemindError} HIVE_NOT_FOUND, HIVE_CLI_USAGE */
function chosen<One extends Identity> (
  all: readonly One[], object: string, wanted: { readonly type: string | undefined, readonly role: string | undefined },
  noun: string
): One {
  const ofObject = all.filter(one => one.object === object)
  const [found, ...others] = ofObject
    .filter(({ type, role }) => type === (wanted.type ?? type) && role === (wanted.role ?? role))
  if (found !== undefined && others.length === 0) return found
  const choices = ofObject.map(({ type, role }) => `--type ${type} --role ${role === '' ? '""' : role}`).join(', or ')
  if (found !== undefined) throw usageError(`${object} has several ${noun}s`, `Choose one: ${choices}.`)
  throw new HivemindError(ofObject.length > 0
    ? errorOf('HIVE_NOT_FOUND', `${object} has no such ${noun}`, { hint: `Choose one: ${choices}.` })
    : errorOf('HIVE_NOT_FOUND', `there is no ${noun} of "${object}"${didYouMean(object, all.map(one => one.object))}`, {
      hint: 'List them: hivemind problems.'
    }))
}
