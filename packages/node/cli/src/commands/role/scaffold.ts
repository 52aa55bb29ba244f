/** `hivemind role scaffold NAME`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { roleTool } from './role-tool.ts'

interface ScaffoldResult { readonly name: string, readonly directory: string, readonly files: readonly string[] }

export const roleScaffold = defineCommand({
  name: 'role scaffold',
  about: 'Create a working example of a role, with a test and documentation.',
  details: 'This works without an agent and without installing anything.',
  examples: ['hivemind role scaffold pages', 'hivemind role scaffold pages --dir /opt/roles/pages'],
  operands: [{ name: 'NAME', about: 'Name of the role: lower-case letters, digits and dashes.' }],
  options: {
    dir: {
      kind: 'text',
      value: 'DIR',
      about: 'A new or empty directory. The default is ./NAME.'
    }
  },
  async run ({ operands: [name = ''], options: { dir } }, context) {
    const item = await roleTool<ScaffoldResult>(['scaffold', name, ...(dir === undefined ? [] : [dir])])
    context.output.show({
      kind: 'RoleScaffolded',
      item,
      text: () => item.files.map(file => `${item.directory}/${file}`).join('\n')
    })
    context.progress.hint(
      `try it with: hivemind role test ${item.directory}; then: hivemind role enable ${item.directory}`
    )
    return EXIT.ok
  }
})
