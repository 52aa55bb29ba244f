/** `hivemind upgrade`: shows, performs and finishes a rolling upgrade. */

import type { Client, Member, Status } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { defineCommand, errorOf, usageError } from '@hivemind/command'
import { announce } from '@hivemind/command/input'
import {
  checkOption,
  dryRunOf,
  fields,
  reasonOption,
  renderTable,
  type Style,
  showOrWatch,
  yesOption
} from '@hivemind/command/output'
import { followUpdate, outdatedRoles } from '@hivemind/command/roles'
import { groupByVersion, planUpgrade, type UpgradePlan } from '../../cluster/upgrade-plan.ts'
import { warningOf } from '../../warning-types.ts'

export const upgradeStatus = defineCommand({
  name: 'upgrade status',
  about: 'Show which release each node runs, and which node to upgrade next.',
  details:
    'Nodes are upgraded one at a time: plain members first, then voters, the leader last. A feature that needs every ' +
    'node is held back until the last node is upgraded. Until such a feature is used, nodes of the older release can ' +
    'join and nodes can be downgraded; "needs" shows when that is no longer possible. Voters that are catching up ' +
    'are only known to the leader; use --addr to ask it.',
  examples: ['hivemind upgrade status', 'hivemind upgrade status --to 0.1.9', 'hivemind upgrade status -w'],
  operands: [],
  options: {
    to: { kind: 'text', value: 'VERSION', about: 'The release to upgrade to. Default: the newest that a node runs.' }
  },
  watches: true,
  async run({ options: { to } }, context) {
    if (to !== undefined && !/^\d{1,9}\.\d{1,9}\.\d{1,9}(?:[-+][\w.+-]{1,40})?$/.test(to))
      throw usageError(`--to is "${to}", expected a version such as 0.1.9`)
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const [{ item: status, meta }, { items: members }, { items: peers }] = await Promise.all([
        client.call('status'),
        client.call('member-list'),
        client.call('control-plane-list')
      ])
      const plan = await checkedPlan(client, members, planUpgrade(status, members, peers, to))
      const { heldBack = [], neededReleases = [] } = status
      return {
        kind: 'UpgradeStatus',
        item: { ...plan, heldBack, neededReleases },
        meta,
        text: (style: Style) => planText(plan, { heldBack, neededReleases }, style)
      }
    })
  }
})

interface Features {
  readonly heldBack: NonNullable<Status['heldBack']>
  readonly neededReleases: NonNullable<Status['neededReleases']>
}

/** No node is next while the cluster is not in the state from which a live upgrade starts. */
async function checkedPlan(client: Client, members: readonly Member[], plan: UpgradePlan): Promise<UpgradePlan> {
  const { startingPointRefusal } = await import('@hivemind/installer')
  const wait = await startingPointRefusal(members, plan.target, async () => (await client.call('problem-list')).items)
  return wait === null ? plan : { ...plan, next: null, wait }
}

function planText(plan: UpgradePlan, { heldBack, neededReleases }: Features, style: Style): string {
  const { versions } = plan
  const table = renderTable(
    {
      columns: [{ title: 'VERSION' }, { title: 'COUNT', right: true }, { title: 'NODES', cut: true }],
      rows: versions.map(({ version, nodes }) => [version, String(nodes.length), nodes.join(', ')]),
      empty: 'no nodes'
    },
    style
  )
  const waiting = heldBack.map(({ name, since, behind }) => `${name}, until ${behind.join(', ')} run ${since}`)
  const needed = neededReleases.map(({ version, feature, index }) => `${version} for ${feature}, since entry ${index}`)
  return [
    table,
    '',
    fields(style, [
      ['next', nextText(plan)],
      ['held back', waiting.length === 0 ? 'nothing' : waiting.join('; ')],
      ...(needed.length === 0 ? [] : [['needs', needed.join('; ')] as const])
    ])
  ].join('\n')
}

function nextText({ target, remaining, next, wait }: UpgradePlan): string {
  if (remaining.length === 0)
    return `nothing: all nodes run ${target}; complete an upgrade with: hivemind upgrade finish`
  if (next === null) return `wait: ${wait}`
  const left = remaining.length === 1 ? 'the last one' : `${remaining.length} nodes are left`
  return `upgrade ${next.name} (${next.part}) to ${target}; ${left}`
}

export const upgradeRun = defineCommand({
  name: 'upgrade run',
  about: 'Install a release on the nodes over ssh, one at a time.',
  details:
    'The command saves a backup, follows the order of hivemind upgrade status, and waits for a healthy cluster after ' +
    'each node. At the first failure it stops with exit code 10 and shows how to roll back; the next run begins at ' +
    'that node. It skips pool machines (use hivemind pool refresh), and does not run hivemind upgrade finish.',
  examples: [
    'hivemind upgrade run --package hivemind_0.1.9_amd64.deb',
    'hivemind upgrade run admin@10.0.0.1 admin@10.0.0.2 admin@10.0.0.3 --package hivemind_0.1.9_amd64.deb'
  ],
  operands: [
    {
      name: 'MACHINE',
      optional: true,
      many: true,
      about:
        'The ssh address of a node, as [user@]host[:port]. Unlisted nodes are upgraded too: they are reached the ' +
        'same way as in hivemind setup, or else as root at their address.'
    }
  ],
  options: {
    package: {
      kind: 'text',
      value: 'FILE',
      repeats: true,
      about: 'The Debian package, once for each CPU architecture. The default is a package built in this checkout.'
    },
    wait: {
      kind: 'duration',
      value: 'TIME',
      default: '3m',
      about: 'Maximum time to wait for a healthy cluster after each node.'
    },
    'dry-run': checkOption,
    yes: yesOption
  },
  async run({ operands: destinations, options }, context) {
    const { performUpgrade, prepareUpgrade, upgradePlanText } = await import('@hivemind/installer')
    const { confirmPlan, findCheckout, findTarget, overSsh } = await import('../../cluster/over-ssh.ts')
    const { known } = await findTarget(context, undefined)
    const request = {
      destinations,
      known,
      packageFiles: options.package ?? [],
      checkout: findCheckout(),
      waitMs: options.wait
    }
    return await overSsh(context, async tools => {
      const upgrade = await prepareUpgrade(request, tools)
      const {
        plan,
        plan: { leftToPools },
        release,
        release: { version }
      } = upgrade
      const nodes = plan.nodes.map(({ member }) => member.name)
      const dryRun = options['dry-run']
      if (nodes.length > 0 && (await confirmPlan(context, upgradePlanText(plan, release), options)))
        await performUpgrade(upgrade, tools)
      const done = dryRun ? 'dry run: nothing was changed' : `upgraded ${nodes.join(', ')} to ${version}`
      context.output.show({
        kind: 'UpgradeRun',
        item: { version, nodes, leftToPools, dryRun },
        text: () => (nodes.length === 0 ? `no node needs the package of ${version}` : done)
      })
      if (leftToPools.length > 0)
        context.progress.hint(
          `next: replace ${leftToPools.join(', ')} with hivemind package add and hivemind pool refresh`
        )
      if (!dryRun) context.progress.hint('when you no longer need to roll back: hivemind upgrade finish')
      return EXIT.ok
    })
  }
})

export const upgradeFinish = defineCommand({
  name: 'upgrade finish',
  about: 'After the last node is upgraded, let the shipped roles use the new features of the release.',
  details:
    'The log keeps the definition that each role had when it was enabled, including its resource fields. This ' +
    'command updates the shipped roles that have changed since, one role and one node at a time. Their settings, ' +
    'nodes and resources stay, and nginx, sshd and guests keep running. Your own roles are not touched. Afterwards ' +
    'no node can go back to the previous release. If an update stops, the exit code is 10: continue it with hivemind ' +
    'role update NAME --resume, and run this command again.',
  examples: ['hivemind upgrade finish --dry-run', 'hivemind upgrade finish'],
  operands: [],
  options: { 'dry-run': checkOption, reason: reasonOption },
  async run({ options: { 'dry-run': dryRun, reason = 'the upgrade is finished' } }, context) {
    const client = await context.client()
    const { items: members, meta } = await client.call('member-list')
    const version = commonVersion(members)
    const outdated = await outdatedRoles(client)
    const roles = outdated.map(({ name }) => name)
    const losses = [
      warningOf(
        'no-way-back',
        `restarts ${roles.join(', ')} on one node at a time, and then no node can go back to the previous release`
      ),
      ...(await (await import('../../roles/forecast.ts')).forecastUpdates(context, outdated))
    ]
    if (roles.length > 0) await announce(context, losses, { yes: true })
    for (const { name, update } of outdated) {
      if (update === null) await client.call('role-update', { params: { name }, body: { reason, ...dryRunOf(dryRun) } })
      const exit = dryRun ? EXIT.ok : await followUpdate(context, name, undefined)
      if (exit !== EXIT.ok) return exit
    }
    if (!dryRun) await recordFinish(client, version, reason)
    const done = dryRun
      ? `would update ${roles.join(', ')} (dry run: nothing was changed)`
      : `updated ${roles.join(', ')}`
    context.output.show({
      kind: 'UpgradeFinished',
      item: { version, roles, dryRun },
      meta,
      text: () => `all nodes run ${version}; ${roles.length === 0 ? 'no role needs an update' : done}`
    })
    return EXIT.ok
  }
})

/** Features of the agent itself wait for this entry. */
async function recordFinish(client: Client, version: string, reason: string): Promise<void> {
  const { neededReleases = [] } = await client.status()
  if (neededReleases.some(needed => needed.version === version)) return
  await client.call('upgrade-finish', { body: { reason } })
}

/** @throws {HivemindError} HIVE_CLI_MIXED_RELEASES, since an older node could not run the updated roles */
function commonVersion(members: readonly Member[]): string {
  const [oldest, ...newer] = groupByVersion(members)
  if (oldest === undefined || newer.length === 0) return oldest?.version ?? ''
  const { version, nodes } = oldest
  const more = nodes.length > NAMES_SHOWN ? ` and ${nodes.length - NAMES_SHOWN} more` : ''
  const found = `release ${version} still runs on ${nodes.slice(0, NAMES_SHOWN).join(', ')}${more}`
  throw new HivemindError(
    errorOf('HIVE_CLI_MIXED_RELEASES', `${found}, expected ${newer.at(-1)?.version} on every node`)
  )
}
const NAMES_SHOWN = 5
