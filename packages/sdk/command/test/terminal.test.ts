import t from 'tap'
import { paint, printable, sign, styleOf, terminalText } from '../src/terminal/style.ts'
import { renderTable } from '../src/terminal/table.ts'

const sink = (isTTY: boolean) => ({ write: () => true, isTTY, columns: 40 })
const style = (isTTY: boolean, env: Record<string, string> = {}, noColor = false) =>
  styleOf(sink(isTTY), { noColor, ascii: false, env })

t.test('colors depend on the terminal, the environment and the flag', async t => {
  t.equal(style(true).colour, true)
  t.equal(style(false).colour, false, 'a pipe has none')
  t.equal(style(true, { NO_COLOR: '1' }).colour, false)
  t.equal(style(true, { NO_COLOR: '' }).colour, true, 'an empty NO_COLOR is none')
  t.equal(style(true, { HIVEMIND_NO_COLOR: '1' }).colour, false)
  t.equal(style(true, { TERM: 'dumb' }).colour, false)
  t.equal(style(false, { FORCE_COLOR: '1' }).colour, true)
  t.equal(style(false, { CLICOLOR_FORCE: '1' }).colour, true)
  t.equal(style(false, { FORCE_COLOR: '0' }).colour, false)
  t.equal(style(true, { FORCE_COLOR: '1', NO_COLOR: '1' }).colour, false, 'disabling wins')
  t.equal(style(true, {}, true).colour, false, '--no-color')
})

t.test('symbols fall back to ASCII for dumb terminals, the C locale and --ascii', async t => {
  t.equal(sign(style(true, { TERM: 'dumb' }), 'done'), 'ok')
  t.equal(sign(style(true, { LC_ALL: 'C' }), 'done'), 'ok')
  t.equal(sign(style(true, { LANG: 'C.UTF-8' }), 'done'), '✔')
  t.equal(sign(styleOf(sink(true), { noColor: false, ascii: true, env: {} }), 'done'), 'ok')
})

const TABLE = {
  columns: [{ title: 'ID' }, { title: 'NOTE', cut: true as const }],
  rows: [['12D3KooWAbcdefghijklmnop', 'a long sentence that does not fit a narrow terminal']],
  empty: 'nothing'
}

t.test('tables are truncated on a terminal only, and never in an ID column', async t => {
  const narrow = renderTable(TABLE, style(true, { NO_COLOR: '1' }))
  t.match(narrow, '12D3KooWAbcdefghijklmnop')
  t.match(narrow, '…')
  t.ok(narrow.split('\n').every(line => line.length <= 40))
  t.match(renderTable(TABLE, style(false)), 'does not fit a narrow terminal')
})

t.test('an empty table shows a message', async t => {
  t.equal(renderTable({ ...TABLE, rows: [] }, style(false)), 'nothing')
})

t.test('control characters and marks of direction are escaped, and only our colors remain', async t => {
  t.equal(printable('a\u001b[2Jb\nc\u009b2J\u202egnp.exe'), 'a\\u001b[2Jb\\nc\\u009b2J\\u202egnp.exe')
  t.equal(terminalText('\u001b[31mred\u001b[0m\n\u001b[8mhidden'), '\u001b[31mred\u001b[0m\n\\u001b[8mhidden')
  t.notMatch(renderTable({ ...TABLE, rows: [['x', '\u001b[31mred']] }, style(false)), '\u001b')
  t.equal(paint(style(true), 'red', 'x'), '\u001b[31mx\u001b[0m')
})
