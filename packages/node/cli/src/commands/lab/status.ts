/** `hivemind lab status`. */
import { EXIT, type ExitCode } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { showOrWatch } from '@hivemind/command/output'
import { labDirOf, requireLab } from './lab-file.ts'
import { showLab } from './lab-text.ts'

export const labStatus = defineCommand({
  name: 'lab status',
  about: 'Show the agents of the lab and the status of its cluster.',
  examples: ['hivemind lab status', 'hivemind lab status -w'],
  operands: [],
  options: { dir: { kind: 'text', value: 'DIR', about: 'Directory of the lab. The default is ~/.hivemind/lab.' } },
  watches: true,
  async run ({ options }, context) {
    const dir = labDirOf(options.dir, context.io.env)
    let exit: ExitCode = EXIT.ok
    return await showOrWatch(context, async () => {
      const found = await showLab(context, dir, requireLab(dir))
      exit = found.exit
      return found.shown
    }, () => exit)
  }
})
