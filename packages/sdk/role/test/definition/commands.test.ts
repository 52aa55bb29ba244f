/** Commands that a role adds: what the program `hivemind` is told of them, and definitions that are refused. */
import t from 'tap'
import * as z from 'zod'
import { defineAsk } from '../../src/definition/asks.ts'
import { type CommandInput, readCommands } from '../../src/definition/commands.ts'

const asks = { store: defineAsk(z.object({ file: z.string().describe('A disk.') }), () => null) }
const read = (command: Partial<CommandInput>) =>
  readCommands({ 'image import': { about: 'Import an image.', ask: 'store', ...command } }, asks)[0]

t.test('a command can continue at another role, and take the path of a file', async t => {
  t.match(read({ arguments: ['file'], paths: ['file'], next: { role: 'placement', ask: 'name' } }), {
    fields: [{ name: 'file', kind: 'path', about: 'A disk.' }],
    next: { role: 'placement', ask: 'name', reads: false }
  })
  t.notOk('next' in (read({}) ?? {}), 'it is absent for programs that do not know it')
  const unnamed = { next: { role: 'No Role', ask: 'name' } }
  t.throws(() => read(unnamed), { code: 'HIVE_ROLE_MANIFEST', message: /next\.role/ })
  t.throws(() => read({ paths: ['disk'] }), { code: 'HIVE_ROLE_MANIFEST', message: /no field "disk"/ })
})
