/** `hivemind recover inspect`. */
import { resolve } from 'node:path'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { runOffline } from '@hivemind/command/local-agent'
import { fields } from '@hivemind/command/output'

interface Report {
  readonly name: string
  readonly id: string
  readonly cluster: { readonly id: string, readonly name: string }
  readonly epoch: number
  readonly term: number
  readonly firstIndex: number
  readonly lastIndex: number
  readonly lastTerm: number
  readonly commit: number
  readonly chain: string
  readonly voters: readonly string[]
  readonly members: ReadonlyArray<{ readonly id: string, readonly name: string }>
  readonly lastAt: number
  readonly damagedThrough: number | null
}

export const recoverInspect = defineCommand({
  name: 'recover inspect',
  about: 'Show the log and state in the data directory of a stopped agent.',
  details:
    'This changes nothing, and prevents the agent from starting while it runs. On another node, hivemind recover ' +
      'plan accepts the output of -o json instead of a directory.',
  examples: [
    'hivemind recover inspect /var/lib/hivemind',
    'hivemind recover inspect /var/lib/hivemind -o json > b.report.json'
  ],
  operands: [{ name: 'DIR', about: 'Data directory of a stopped agent. The default is --data-dir.', optional: true }],
  isLocal: true,
  options: {},
  async run ({ operands: [given] }, context) {
    const directory = resolve(given ?? context.location.dataDir)
    const report = await runOffline<Report>(context, { type: 'recover-inspect', directory })
    const nameOf = (id: string): string => report.members.find(member => member.id === id)?.name ?? id
    context.output.show({
      kind: 'SurvivorReport',
      item: report,
      text: style =>
        fields(style, [
          ['node', `${report.name} (${report.id})`],
          ['cluster', `${report.cluster.name} (${report.cluster.id})`],
          ['epoch', report.epoch],
          ['term', report.term],
          [
            'log',
            `${report.firstIndex} to ${report.lastIndex}, last term ${report.lastTerm}`
          ],
          ['committed', `at least up to ${report.commit}`],
          ['last written', report.lastAt === 0 ? '-' : new Date(report.lastAt).toISOString()],
          ['chain', report.chain],
          ['voters', report.voters.map(nameOf).join(', ')],
          [
            'disk',
            report.damagedThrough === null
              ? 'intact'
              : `damaged: entries up to ${report.damagedThrough} may be missing`
          ]
        ])
    })
    return EXIT.ok
  }
})
