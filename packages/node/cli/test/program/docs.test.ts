import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { cliPage } from '../../src/program/docs.ts'
import { commonItems, type Item, withReferences } from '../../src/program/docs-items.ts'

t.test('docs/reference/cli.md matches the commands; npm run docs -- --fix updates it', async t => {
  t.equal(readFileSync(join(import.meta.dirname, '../../../../../docs/reference/cli.md'), 'utf8'), await cliPage())
})

const item = (name: string, about = 'A long description. '.repeat(4)): Item => ({ name, text: `${name}: ${about}` })

t.test('only the commonest description of a name is shared', async t => {
  const usual = item('NAME', 'A node.')
  const other = item('NAME', 'A role.')
  t.strictSame(commonItems([other, other, usual, usual, usual, item('FILE')], 2), [usual])
})

t.test('repeated options link to the command that describes them, and never to another link', async t => {
  const a = item('--a')
  const b = item('--b')
  const c = item('--c')
  const otherB = item('--b', 'Another meaning.')
  const lists = withReferences(
    new Map([
      ['vm add', [a, b]],
      ['vm change', [a, b, c]],
      ['vm place', [a, b, c]],
      ['vm show', [a, otherB]]
    ])
  )
  const link = '`--a`, `--b`: As for [`vm add`](#hivemind-vm-add).'
  t.strictSame(
    [...lists.values()].map(items => items.map(({ text }) => text)),
    [
      [a.text, b.text],
      [c.text, link],
      [c.text, link],
      [a.text, otherB.text]
    ]
  )
})
