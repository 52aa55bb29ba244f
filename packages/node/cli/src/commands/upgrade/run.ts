/** `hivemind upgrade run`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { checkOption, yesOption } from '@hivemind/command/output'
import { performUpgrade, prepareUpgrade, upgradePlanText } from '@hivemind/installer'
import { findTarget } from '../setup/known-cluster.ts'
import { confirmPlan, findCheckout, overSsh } from '../setup/over-ssh.ts'

export const upgradeRun = defineCommand({
  name: 'upgrade run',
  about: 'Install a release on the nodes over ssh, one at a time.',
  details: 'It saves a backup, follows the order of hivemind upgrade status, and waits for a healthy cluster after ' +
    'each node. At the first failure it stops with exit code 10 and shows the way back; the next run begins at that ' +
    'node. Machines of pools are left to hivemind pool refresh, and hivemind upgrade finish is left to you.',
  examples: [
    'hivemind upgrade run --package hivemind_0.1.3_amd64.deb',
    'hivemind upgrade run admin@10.0.0.1 admin@10.0.0.2 admin@10.0.0.3 --package hivemind_0.1.3_amd64.deb'
  ],
  operands: [{
    name: 'MACHINE', optional: true, many: true,
    about: 'How ssh reaches a node, as [user@]host[:port]. Nodes that you do not name are upgraded too, and are ' +
      'reached as in hivemind setup, or else as root at their address.'
  }],
  options: {
    package: { kind: 'text', value: 'FILE', about: 'The Debian package. The default is one that is built in this checkout.' },
    wait: { kind: 'duration', value: 'TIME', default: '3m', about: 'Maximum time to wait for health after each node.' },
    'dry-run': checkOption,
    yes: yesOption
  },
  async run ({ operands: destinations, options }, context) {
    const { known } = await findTarget(context, undefined)
    const request = {
      destinations,
      known,
      packageFile: options.package,
      checkout: findCheckout(),
      waitMs: options.wait
    }
    return await overSsh(context, async tools => {
      const upgrade = await prepareUpgrade(request, tools)
      const { plan, plan: { leftToPools }, source, source: { version } } = upgrade
      const [nodes, dryRun] = [plan.nodes.map(({ member }) => member.name), options['dry-run']]
      if (nodes.length > 0 && await confirmPlan(context, upgradePlanText(plan, source), options))
        await performUpgrade(upgrade, tools)
      const done = dryRun ? 'dry run: nothing was changed' : `upgraded ${nodes.join(', ')} to ${version}`
      context.output.show({
        kind: 'UpgradeRun', item: { version, nodes, leftToPools, dryRun },
        text: () => nodes.length === 0 ? `no node needs the package of ${version}` : done
      })
      if (leftToPools.length > 0)
        context.progress.hint(`next: replace ${leftToPools.join(', ')} with hivemind package add and hivemind pool refresh`)
      if (!dryRun) context.progress.hint('when you no longer want to go back: hivemind upgrade finish')
      return EXIT.ok
    })
  }
})
