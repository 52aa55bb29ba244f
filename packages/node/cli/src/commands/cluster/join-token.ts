/** `hivemind join-token`: creates, lists and revokes the tokens with which a node joins without an approval. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { confirm, parseTags, splitWords } from '@hivemind/command/input'
import {
  ageText,
  formatDuration,
  reasonOf,
  reasonOption,
  renderTable,
  resultOf,
  showOrWatch,
  showReply,
  showWritten,
  yesOption
} from '@hivemind/command/output'

export const joinTokenCreate = defineCommand({
  name: 'join-token create',
  about: 'Create a join token.',
  details:
    'The token is shown only once. It is the only output on stdout, for use in scripts; the details go to stderr. ' +
    'A token assigns roles through its tags: a node that joins with it runs each role whose selector matches them.',
  examples: [
    'hivemind join-token create',
    'hivemind join-token create --voter --ttl 10m',
    'hivemind join-token create --tags zone=ams',
    'hivemind join-token create --replace px-09',
    'TOKEN=$(hivemind join-token create --uses 20)'
  ],
  operands: [],
  options: {
    role: {
      kind: 'text',
      value: 'LABEL',
      about:
        'A label for the nodes that join with it, shown by node show. It does not start a role; use --tags for that.'
    },
    uses: { kind: 'count', value: 'N', default: '1', minimum: 1, about: 'Number of nodes that can join with it.' },
    ttl: {
      kind: 'duration',
      value: 'TIME',
      plain: 's',
      default: '1h',
      minimum: 1_000,
      about: 'Time until it expires.'
    },
    voter: { kind: 'flag', about: 'Allow nodes to join as voters.' },
    tags: {
      kind: 'text',
      value: 'TAGS',
      repeats: ',',
      about:
        'Tags of the nodes that join with it, such as zone=ams,ssd. Roles that select these tags start on the nodes.'
    },
    replace: {
      kind: 'text',
      value: 'NAME',
      about:
        'Create a token for replacing this unreachable node. The replacement also gets the roles that ' +
        'manage machines or users.'
    },
    reason: reasonOption
  },
  async run({ options }, context) {
    const client = await context.client()
    const { uses, ttl, voter, role, tags, replace } = options
    const reply = await client.call('join-token-create', {
      body: {
        uses,
        ttlMs: ttl,
        voter,
        role: role ?? '',
        ...tagsOf(tags),
        ...(replace === undefined ? {} : { replaces: replace }),
        ...reasonOf(options.reason)
      }
    })
    const { token, id, index, txid } = reply.item
    showReply(context, reply, () => token)
    if (context.output.form === 'table') {
      context.progress.hint(
        `token ${id}: ${uses} ${uses === 1 ? 'use' : 'uses'}, ` +
          `${formatDuration(ttl)}${voter ? ', voters' : ''}  index ${index}  txid ${txid}; it is not shown again`
      )
      if (role)
        context.progress.hint('(--role is only a label. To assign roles, use --tags with hivemind role enable -l.)')
    }
    return EXIT.ok
  }
})

const tagsOf = (text: string | undefined): { readonly tags?: Record<string, string> } =>
  text === undefined ? {} : { tags: parseTags(splitWords(text)) }

export const joinTokenList = defineCommand({
  name: 'join-token list',
  about: 'List join tokens, without their secrets.',
  examples: ['hivemind join-token list'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await client.call('join-token-list')
      return resultOf(reply, style =>
        renderTable(
          {
            columns: [
              { title: 'ID' },
              { title: 'STATUS' },
              { title: 'USES LEFT', right: true },
              { title: 'EXPIRES' },
              { title: 'VOTER' },
              { title: 'LABEL' }
            ],
            rows: reply.items.map(token => [
              token.id,
              { text: token.status, paint: token.status === 'usable' ? 'green' : 'dim' },
              `${token.usesLeft} of ${token.uses}`,
              ageText(style, token.expiresAt),
              token.voter ? 'yes' : 'no',
              token.role || '-'
            ]),
            empty: 'no join tokens; create one with: hivemind join-token create'
          },
          style
        )
      )
    })
  }
})

export const joinTokenRevoke = defineCommand({
  name: 'join-token revoke',
  about: 'Revoke a join token. Nodes that have joined with it stay.',
  examples: ['hivemind join-token revoke 3Qx91c --reason "posted in a chat"'],
  operands: [{ name: 'ID', about: 'ID of a token from hivemind join-token list.' }],
  options: { reason: reasonOption, yes: yesOption },
  async run({ operands: [id = ''], options }, context) {
    await confirm(context, options.yes, id, `revoke join token ${id}`)
    const client = await context.client()
    const reply = await client.call('join-token-revoke', { params: { id }, query: reasonOf(options.reason) })
    showWritten(context, reply, `revoked ${reply.item.id}`)
    return EXIT.ok
  }
})
