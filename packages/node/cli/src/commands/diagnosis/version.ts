/** `hivemind version`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { VERSION } from '../../version.ts'

export const version = defineCommand({
  name: 'version',
  about: 'Show the version of hivemind and of Node.js.',
  examples: ['hivemind version', 'hivemind version -o json'],
  operands: [],
  options: {},
  async run(_given, context) {
    const item = { version: VERSION, nodeVersion: process.version, platform: `${process.platform}-${process.arch}` }
    context.output.show({
      kind: 'Version',
      item,
      text: () => `hivemind ${item.version} (node ${item.nodeVersion.slice(1)}, ${item.platform})`
    })
    return EXIT.ok
  }
})
