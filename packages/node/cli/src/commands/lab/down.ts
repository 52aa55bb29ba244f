/** `hivemind lab down`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { stopAgents } from '@hivemind/command/local-agent'
import { deleteLab, labDirOf, requireLab, runningOf } from './lab-file.ts'

const STOP_MS = 10_000

export const labDown = defineCommand({
  name: 'lab down',
  about: 'Stop the lab.',
  examples: ['hivemind lab down', 'hivemind lab down --wipe'],
  operands: [],
  options: {
    dir: { kind: 'text', value: 'DIR', about: 'Directory of the lab. The default is ~/.hivemind/lab.' },
    wipe: { kind: 'flag', about: 'Delete the data as well.' }
  },
  async run ({ options }, context) {
    const dir = labDirOf(options.dir, context.io.env)
    const lab = requireLab(dir)
    const running = runningOf(lab)
    await stopAgents(context, running, STOP_MS, 'kill')
    if (options.wipe) deleteLab(dir, lab)
    const item = { dir, stopped: running.map(({ pid }) => pid), wiped: options.wipe }
    context.output.show({
      kind: 'LabStopped',
      item,
      text: () =>
        `stopped agents: ${running.length}; ${options.wipe ? 'deleted the data' : `the data is in ${dir}`}`
    })
    return EXIT.ok
  }
})
