/** `hivemind cp`: lists and changes the voters, which form the control plane. */
import type { Client, ControlPlanePeer, Member } from '@hivemind/api'
import { EXIT, HivemindError, relayedWarnings } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import {
  conditionWord,
  formatCount,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  type Style,
  showOrWatch,
  showReply,
  showWritten,
  yesOption
} from '@hivemind/command/output'
import { adviseRotation, membershipText, waitForVoterChange } from '../../cluster/voters.ts'

export const cpPeers = defineCommand({
  name: 'cp peers',
  about: 'List the voters and learners, the leader, and their replication lag.',
  details: 'MATCH and LAG come from the leader, and are missing while it does not answer.',
  examples: ['hivemind cp peers', 'hivemind cp peers -w'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('control-plane-list', { query: { lag: 'true' } })
      return resultOf(reply, style => peerTable(reply.items, style))
    })
  }
})

const cutOffText = (others: ReadonlyArray<{ readonly name: string }>): string =>
  `cut off from ${others.length > 3 ? `${others.length} nodes` : others.map(({ name }) => name).join(', ')}`

function conditionOf({ condition, cutOff, stalled }: ControlPlanePeer): ReturnType<typeof conditionWord> {
  if (cutOff !== undefined) return { text: cutOffText(cutOff), paint: 'yellow' }
  return stalled === true && condition === 'alive'
    ? { text: 'stores no entries', paint: 'red' }
    : conditionWord(condition)
}

const peerTable = (peers: readonly ControlPlanePeer[], style: Style): string =>
  renderTable(
    {
      columns: [
        { title: 'NAME' },
        { title: 'RAFT ROLE' },
        { title: 'MEMBERSHIP' },
        { title: 'CONDITION' },
        { title: 'MATCH', right: true },
        { title: 'LAG', right: true },
        { title: 'ID' }
      ],
      rows: peers.map(peer => [
        peer.name,
        peer.standing === 'leader' ? { text: 'leader', paint: 'green' } : peer.standing,
        membershipText(peer),
        conditionOf(peer),
        peer.match ?? '-',
        peer.lag === null ? '-' : formatCount(peer.lag),
        peer.id
      ]),
      empty: 'no voters known'
    },
    style
  )

export const cpAdd = defineCommand({
  name: 'cp add',
  about: 'Make a node a voter and wait until it votes.',
  details:
    'The node first catches up as a learner, so it never slows down the quorum. Ctrl-C stops the wait, not ' +
    'the change.',
  examples: ['hivemind cp add d', 'hivemind cp add d --detach'],
  operands: [{ name: 'NAME', about: 'Name or ID of a node.' }],
  options: {
    reason: reasonOption,
    wait: { kind: 'duration', value: 'TIME', default: '5m', about: 'Maximum time to wait.' },
    detach: { kind: 'flag', about: 'Return without waiting.' }
  },
  async run({ operands: [name = ''], options }, context) {
    const client = await context.client()
    const reply = await client.call('control-plane-add', { params: { name }, body: reasonOf(options.reason) })
    for (const warning of relayedWarnings(reply.item.warnings)) context.progress.warn(warning)
    if (!options.detach) await waitForVoterChange(context, client, reply.item.member, 'voter', options.wait)
    showWritten(
      context,
      reply,
      options.detach ? `adding voter ${reply.item.member.name}` : `added voter ${reply.item.member.name}`
    )
    return EXIT.ok
  }
})

export const cpRemove = defineCommand({
  name: 'cp remove',
  about: 'Remove a voter from the control plane. The node remains a member.',
  examples: ['hivemind cp remove c', 'hivemind cp remove c --yes --detach'],
  operands: [{ name: 'NAME', about: 'Name or ID of a voter.' }],
  options: {
    reason: reasonOption,
    yes: yesOption,
    wait: { kind: 'duration', value: 'TIME', default: '5m', about: 'Maximum time to wait.' },
    detach: { kind: 'flag', about: 'Return without waiting.' }
  },
  async run({ operands: [name = ''], options }, context) {
    const client = await context.client()
    const found = await client.call('member-show', { params: { name } })
    await confirm(context, options.yes, found.item.name, `remove ${found.item.name} from the control plane`)
    const reply = await client.call('control-plane-remove', {
      params: { name: found.item.id },
      query: reasonOf(options.reason)
    })
    if (!options.detach) await waitForVoterChange(context, client, reply.item.member, 'none', options.wait)
    showWritten(
      context,
      reply,
      options.detach ? `removing voter ${reply.item.member.name}` : `removed voter ${reply.item.member.name}`
    )
    adviseRotation(context, found.item.name)
    return EXIT.ok
  }
})

export const cpReplace = defineCommand({
  name: 'cp replace',
  about: 'Replace a voter with another node, even if the voter is down.',
  details:
    'NEW first catches up as a learner. Then a single configuration change swaps the two, so the number of voters ' +
    'never ' +
    'drops. This requires a quorum. Both nodes remain members. Ctrl-C stops the wait, not the change; repeat the command to wait again. ' +
    'If there is only one voter, the command runs cp add and then cp remove, and waits for cp add even with --detach.',
  examples: ['hivemind cp replace c d', 'hivemind cp replace c d --yes --detach'],
  operands: [
    { name: 'OLD', about: 'Name or ID of a voter.' },
    { name: 'NEW', about: 'Name or ID of another node.' }
  ],
  options: {
    reason: reasonOption,
    yes: yesOption,
    wait: { kind: 'duration', value: 'TIME', default: '5m', about: 'Maximum time to wait.' },
    detach: { kind: 'flag', about: 'Return without waiting.' }
  },
  async run({ operands: [old = '', by = ''], options }, context) {
    const client = await context.client()
    const found = await client.call('member-show', { params: { name: old } })
    await confirm(context, options.yes, found.item.name, `replace voter ${found.item.name}`)
    const reply = await client
      .call('control-plane-replace', {
        params: { name: found.item.id },
        body: { by, ...reasonOf(options.reason) }
      })
      .catch(async (error: unknown) => {
        if (await isReplaced(client, error, found.item, by)) return null
        if (!(error instanceof HivemindError) || error.code !== 'HIVE_VOTER_LAST') throw error
        return await replaceOnlyVoter(context, found.item, by, options)
      })
    const { member, by: successor } = reply?.item ?? {
      member: found.item,
      by: (await client.call('member-show', { params: { name: by } })).item
    }
    for (const warning of relayedWarnings(reply?.item.warnings)) context.progress.warn(warning)
    if (!options.detach) {
      await waitForVoterChange(context, client, successor, 'voter', options.wait)
      await waitForVoterChange(context, client, member, 'none', options.wait)
    }
    const sentence = `${options.detach ? 'replacing' : 'replaced'} voter ${member.name} with ${successor.name}`
    if (reply !== null) showWritten(context, reply, sentence)
    else {
      const item = { member: namedOf(member), by: namedOf(successor), unchanged: true }
      const text = () => `nothing changed: ${successor.name} is a voter, and ${member.name} is not`
      context.output.show({ kind: 'VoterReplaced', item, text })
    }
    adviseRotation(context, member.name)
    return EXIT.ok
  }
})

/** The log takes no entry after which no present voter would stay, so the successor has to vote first. */
async function replaceOnlyVoter(
  context: Context,
  old: Pick<Member, 'id' | 'name'>,
  name: string,
  { reason, wait }: { readonly reason?: string | undefined; readonly wait: number }
) {
  const client = await context.client()
  const {
    item: { member: by, warnings }
  } = await client.call('control-plane-add', { params: { name }, body: reasonOf(reason) })
  const hint = `When hivemind cp peers shows that ${by.name} votes, run: hivemind cp remove ${old.name}`
  await waitForVoterChange(context, client, by, 'voter', wait, hint)
  const reply = await client.call('control-plane-remove', { params: { name: old.id }, query: reasonOf(reason) })
  return { ...reply, kind: 'VoterReplaced' as const, item: { ...reply.item, by, ...(warnings && { warnings }) } }
}

const namedOf = ({ id, name }: { readonly id: string; readonly name: string }) => ({ id, name })

/** Whether an earlier command did the same, such as one that was interrupted while it waited. */
async function isReplaced(
  client: Client,
  error: unknown,
  old: Pick<Member, 'id' | 'wanted'>,
  by: string
): Promise<boolean> {
  if (!(error instanceof HivemindError) || error.code !== 'HIVE_VOTER_NOT' || old.wanted === 'voter') return false
  return (await client.call('member-show', { params: { name: by } })).item.wanted === 'voter'
}

export const cpTransfer = defineCommand({
  name: 'cp transfer',
  about: 'Transfer leadership to another voter.',
  details:
    'Nothing changes if NAME is the leader already. Without NAME, the voter with the most complete log becomes leader. This writes no log entry, so there is ' +
    'no transaction ID.',
  examples: ['hivemind cp transfer', 'hivemind cp transfer b'],
  operands: [{ name: 'NAME', about: 'Name or ID of a voter.', optional: true }],
  options: {},
  async run({ operands: [to] }, context) {
    const client = await context.client()
    const reply = await client.call('control-plane-transfer', { body: to === undefined ? {} : { to } })
    showReply(
      context,
      reply,
      () => `${reply.item.leader.name} is the leader${reply.item.unchanged === true ? ' already; nothing changed' : ''}`
    )
    return EXIT.ok
  }
})
