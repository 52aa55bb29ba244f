/** `hivemind upgrade status`. */
import type { Status } from '@hivemind/api'
import { defineCommand, usageError } from '@hivemind/command'
import { fields, renderTable, showOrWatch, type Style } from '@hivemind/command/output'
import { planUpgrade, type UpgradePlan } from './plan.ts'

export const upgradeStatus = defineCommand({
  name: 'upgrade status',
  about: 'Show which release each node runs, and which node to upgrade next.',
  details:
    'Nodes are upgraded one at a time: plain members first, then voters, the leader last. A feature that needs every ' +
      'node is held back until the last one runs its release. Until somebody uses it, nodes of the older release can ' +
      'join, and a node can go back to it; "needs" shows when that is over. Voters that are catching up are only known ' +
      'to the leader; use --addr to ask it.',
  examples: ['hivemind upgrade status', 'hivemind upgrade status --to 0.1.2', 'hivemind upgrade status -w'],
  operands: [],
  options: {
    to: { kind: 'text', value: 'VERSION', about: 'The release to upgrade to. Default: the newest that a node runs.' }
  },
  watches: true,
  async run ({ options: { to } }, context) {
    if (to !== undefined && !/^\d{1,9}\.\d{1,9}\.\d{1,9}(?:[-+][\w.+-]{1,40})?$/.test(to))
      throw usageError(`--to is "${to}", expected a version such as 0.1.2`)
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const [{ item: status, meta }, { items: members }, { items: peers }] = await Promise.all([
        client.call('status'), client.call('member-list'), client.call('control-plane-list')
      ])
      const plan = planUpgrade(status, members, peers, to)
      const { heldBack = [], neededReleases = [] } = status
      return {
        kind: 'UpgradeStatus', item: { ...plan, heldBack, neededReleases }, meta,
        text: (style: Style) => planText(plan, { heldBack, neededReleases }, style)
      }
    })
  }
})

interface Features {
  readonly heldBack: NonNullable<Status['heldBack']>
  readonly neededReleases: NonNullable<Status['neededReleases']>
}

function planText (plan: UpgradePlan, { heldBack, neededReleases }: Features, style: Style): string {
  const { versions } = plan
  const table = renderTable({
    columns: [{ title: 'VERSION' }, { title: 'COUNT', right: true }, { title: 'NODES', cut: true }],
    rows: versions.map(({ version, nodes }) => [version, String(nodes.length), nodes.join(', ')]), empty: 'no nodes'
  }, style)
  const waiting = heldBack.map(({ name, since, behind }) => `${name}, until ${behind.join(', ')} run ${since}`)
  const needed = neededReleases.map(({ version, feature, index }) => `${version} for ${feature}, since entry ${index}`)
  return [table, '', fields(style, [
    ['next', nextText(plan)], ['held back', waiting.length === 0 ? 'nothing' : waiting.join('; ')],
    ...needed.length === 0 ? [] : [['needs', needed.join('; ')] as const]
  ])].join('\n')
}

function nextText ({ target, remaining, next, wait }: UpgradePlan): string {
  if (remaining.length === 0) return `nothing: all nodes run ${target}; an upgrade ends with: hivemind upgrade finish`
  if (next === null) return `wait: ${wait}`
  const left = remaining.length === 1 ? 'the last one' : `${remaining.length} nodes are left`
  return `upgrade ${next.name} (${next.part}) to ${target}; ${left}`
}
