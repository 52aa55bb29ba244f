/** `hivemind join-request`: lists, approves and denies the nodes that ask to join without a token. */

import type { Client, JoinRequest } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import {
  ageText,
  emptyText,
  fields,
  printable,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  showOrWatch,
  showWritten,
  yesOption
} from '@hivemind/command/output'
import { listNames } from '../../cluster/node-data.ts'
import { warningOf } from '../../warning-types.ts'

const requestOperand = {
  name: 'ID',
  about: 'ID of a request from hivemind join-request list, or the name of a waiting node.'
} as const

/**
 * A node chooses its own name, so a name that several requests claim decides nothing.
 *
 * @returns the word itself if no waiting node has that name
 */
async function requestIdOf(word: string, client: Client): Promise<string> {
  if (word.startsWith('J-')) return word // Names of nodes have no capitals.
  const { items } = await client.call('join-request-list', { query: { status: 'waiting' } })
  const ids = items.filter(({ claim }) => claim.name === word.toLowerCase()).map(({ id }) => id)
  if (ids.length <= 1) return ids[0] ?? word
  throw usageError(
    `${ids.length} nodes named ${word} wait: ${ids.slice(0, 10).join(', ')}`,
    'Find the request with the node ID that your machine printed: hivemind join-request show ID'
  )
}

/** What the approval of `join --replace` does to the old node. The text completes "this will ...". */
const replacementText = ({ id, name, data }: NonNullable<JoinRequest['replaces']>): string =>
  `remove the existing ${name} (${id}) permanently, and give its name and roles to the new node` +
  (data.length === 0 ? '' : `; the data of ${listNames(data)} stays on the disks of the old one`)

const shutOutText = ({ shutOutEpoch }: JoinRequest): string =>
  shutOutEpoch === undefined ? '' : `shut out since epoch ${shutOutEpoch}`

export const joinRequestList = defineCommand({
  name: 'join-request list',
  about: 'List join requests.',
  examples: ['hivemind join-request list', 'hivemind join-request list --status waiting -w'],
  operands: [],
  options: {
    status: {
      kind: 'text',
      value: 'S',
      choices: ['waiting', 'approved', 'denied'],
      about: 'Filter by status: waiting, approved or denied.'
    }
  },
  watches: true,
  async run({ options: { status } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('join-request-list', {
        query: status === undefined ? {} : { status: status as 'waiting' | 'approved' | 'denied' }
      })
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'ID' },
              { title: 'STATUS' },
              { title: 'NAME' },
              { title: 'ADDRESS' },
              { title: 'VOTER' },
              { title: 'REQUESTED' },
              { title: 'DECISION', cut: true }
            ],
            rows: reply.items.map(request => [
              request.id,
              {
                text: request.status,
                paint: request.status === 'waiting' ? 'yellow' : request.status === 'denied' ? 'red' : 'green'
              },
              request.replaces === undefined
                ? request.claim.name
                : { text: `${request.claim.name} (replaces the present one)`, paint: 'red' },
              request.claim.addresses.join(','),
              request.voter ? 'yes' : 'no',
              ageText(style, request.requestedAt),
              request.message || request.decidedBy || shutOutText(request) || '-'
            ]),
            empty: emptyText('no join requests', { status })
          },
          style
        )
      )
    })
  }
})

export const joinRequestShow = defineCommand({
  name: 'join-request show',
  about: 'Show a join request.',
  details:
    'The node ID is verified by the connection; name, addresses and version are not. Before you approve a ' +
    'request, compare the ID with the one that the joining node prints.',
  examples: ['hivemind join-request show J-5512'],
  operands: [requestOperand],
  options: {},
  watches: true,
  async run({ operands: [word = ''] }, context) {
    const client = await context.client()
    const id = await requestIdOf(word, client)
    return await showOrWatch(context, async () => {
      const reply = await client.call('join-request-show', { params: { id } })
      const request = reply.item
      return resultOf(reply, style =>
        fields(style, [
          ['request', request.id],
          ['status', request.status],
          ['node', request.claim.id],
          ...(request.shutOutEpoch === undefined ? [] : [['member', shutOutText(request)] as const]),
          ['name', printable(request.claim.name)],
          ['addresses', printable(request.claim.addresses.join(', '))],
          ['version', printable(request.claim.version)],
          ['voter', request.voter ? 'yes' : 'no'],
          ...(request.replaces === undefined
            ? []
            : [['replaces', `an approval will ${replacementText(request.replaces)}`] as const]),
          ['token', request.token ?? 'none'],
          ['via', request.via],
          ['requested', `${ageText(style, request.requestedAt)}, index ${request.requestedIndex}`],
          ['decided', request.status === 'waiting' ? '-' : `by ${request.decidedBy}, index ${request.decidedIndex}`],
          ...(request.code === '' ? [] : [['reason', printable(`${request.code}: ${request.message}`)] as const])
        ])
      )
    })
  }
})

export const joinRequestApprove = defineCommand({
  name: 'join-request approve',
  about: 'Approve a join request.',
  details:
    'Approving a request of hivemind join --replace removes the old node of that name permanently. The ' +
    'command asks first, or needs --yes. A member that hivemind epoch bump --require-approval has shut out waits ' +
    'here too, even while it is down. Once approved, it returns by itself, with its data and roles.',
  examples: ['hivemind join-request approve J-5512', 'hivemind join-request approve web-4'],
  operands: [requestOperand],
  options: { reason: reasonOption, yes: yesOption },
  async run({ operands: [word = ''], options }, context) {
    const client = await context.client()
    const id = await requestIdOf(word, client)
    // This agent may not have applied the request yet. The leader decides whether it exists.
    const old = await client.call('join-request-show', { params: { id } }).then(
      ({ item }) => item.replaces,
      error => {
        if (error instanceof HivemindError && error.code === 'HIVE_NOT_FOUND') return undefined
        throw error
      }
    )
    if (old !== undefined) {
      if (options.yes) context.progress.warn(warningOf('confirmed-effect', `this will ${replacementText(old)}`))
      await confirm(context, options.yes, old.name, replacementText(old))
    }
    const reply = await client.call('join-request-approve', { params: { id }, body: reasonOf(options.reason) })
    showWritten(context, reply, `approved ${reply.item.request}`, `${reply.item.request} was approved before`)
    return EXIT.ok
  }
})

export const joinRequestDeny = defineCommand({
  name: 'join-request deny',
  about: 'Deny a join request.',
  examples: ['hivemind join-request deny J-5512 --reason "unknown machine"'],
  operands: [requestOperand],
  options: { reason: { ...reasonOption, about: 'Reason, shown to the joining node. Required.' } },
  async run({ operands: [word = ''], options: { reason } }, context) {
    if (reason === undefined || reason.trim() === '')
      throw usageError('--reason is missing', 'Add --reason TEXT; it is shown to the joining node.')
    const client = await context.client()
    const id = await requestIdOf(word, client)
    const reply = await client.call('join-request-deny', { params: { id }, body: { reason } })
    showWritten(context, reply, `denied ${reply.item.request}`, `${reply.item.request} was denied before`)
    return EXIT.ok
  }
})
