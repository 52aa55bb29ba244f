/** `hivemind role dev`: checks the command line. The lab does the work. */
import { existsSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { defineCommand, usageError } from '@hivemind/command'
import { spawnDevAgent } from '../../../agent/start.ts'
import { ENTRIES } from '../../../roles/dependencies.ts'
import { setOption, settingsOf } from './settings.ts'

export const roleDev = defineCommand({
  name: 'role dev',
  about: 'Run a role in a throw-away cluster, show its log, and reload it at each save.',
  details:
    'This needs no root, and never uses your real cluster. It prints the option that sends other commands to the ' +
    'temporary cluster. Resources, events and settings survive a reload. If new code cannot be loaded, the previous ' +
    'code keeps running. The role has real side effects on this machine. Ctrl-C removes the role, and deletes the ' +
    'cluster.',
  examples: ['hivemind role dev ./pages', 'hivemind role dev ./pages --inspect --set directory=site'],
  operands: [{ name: 'DIR', about: 'Directory of a role.' }],
  options: {
    inspect: {
      kind: 'flag',
      about: 'Accept a debugger at 127.0.0.1:9229 or the next free port, and let the role pause at breakpoints.'
    },
    config: { kind: 'text', short: 'c', value: 'JSON', about: 'Settings: a JSON object, or @FILE.' },
    set: setOption
  },
  async run({ operands: [dir = ''], options }, context) {
    const elsewhere = (['data-dir', 'addr', 'context'] as const).find(name => context.globals[name] !== undefined)
    if (elsewhere !== undefined) throw usageError('role dev starts a cluster of its own', `Remove --${elsewhere}.`)
    if (!ENTRIES.some(name => existsSync(join(dir, name))))
      throw usageError(
        `${dir} is not a directory with ${ENTRIES.join(' or ')}`,
        'Create one: hivemind role scaffold NAME'
      )
    const path = realpathSync(dir)
    const config = settingsOf(options, { type: 'path', at: path }) ?? {}
    const { developRole } = await import('@hivemind/lab/role-dev')
    return await developRole(context, {
      path,
      config,
      inspects: options.inspect,
      spawnAgent: (dataDir, port) => spawnDevAgent(dataDir, path, port)
    })
  }
})
