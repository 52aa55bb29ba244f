/** Tables, as people and spreadsheets save them. */
import * as fc from 'fast-check'
import t from 'tap'
import { parseTable } from '../../src/input/table.ts'

const NAMES = { name: /^(?:name|login)$/i, key: /^(?:public )?key$/i, note: /^note$/i }
const read = (text: string) => parseTable(text, NAMES, ['name', 'key'])

t.test('columns are found by their names, whatever is around them', t => {
  const rows = [
    ['ada', 'k1', 'a;b,\tc'],
    ['bob', 'k"2"\nk3', '']
  ]
  for (const text of [
    'name,key,note\nada,k1,"a;b,\tc"\nbob,"k""2""\nk3",\n',
    '\nUsers of May;;;\n\nNote;Login;Age;Public key\n "a;b,\tc" ;ada;;k1\n;;;\n;bob;5;"k""2""\nk3"\n# the end',
    'key\tname\tnote\r\nk1\tada\t"a;b,\tc"\r\n"k""2""\r\nk3"\tbob\r\n'
  ])
    t.same(
      read(text).rows.map(({ fields: { name, key, note } }) => [name, key, note]),
      rows,
      text
    )
  t.same(
    read('name,key\n\nada,"k\n1"\nbob,k2').rows.map(({ line }) => line),
    [3, 5]
  )
  t.same(read('key|login\nk|ada').header, ['name', 'key'])
  t.end()
})

t.test('without a header the columns are in their usual order', t => {
  t.same(read('# users\nada;k1;x\nbob;k2'), {
    header: null,
    headings: [],
    rows: [
      { line: 2, fields: { name: 'ada', key: 'k1', note: 'x' }, cells: ['ada', 'k1', 'x'] },
      { line: 3, fields: { name: 'bob', key: 'k2', note: '' }, cells: ['bob', 'k2'] }
    ]
  })
  t.end()
})

t.test('any values are read again, and any text is read', async t => {
  const runs = { seed: 34, numRuns: 500 }
  const value = fc
    .string({ unit: fc.constantFrom('a', 'b', ' ', ',', ';', '"', '\n', '\t', '#') })
    .map(text => `x${text}x`)
  const quoted = (text: string): string => `"${text.replaceAll('"', '""')}"`
  await fc.assert(
    fc.property(fc.array(fc.tuple(value, value)), fc.constantFrom(',', ';', '\t'), (rows, separator) => {
      const text = [['name', 'key'], ...rows].map(row => row.map(quoted).join(separator)).join('\n')
      t.same(
        read(text).rows.map(({ fields: { name, key } }) => [name, key]),
        rows
      )
    }),
    runs
  )
  await fc.assert(
    fc.property(fc.string({ unit: fc.constantFrom('a', '"', ',', ';', '\n', 'name', 'key') }), text => {
      for (const { line, fields } of read(text).rows) t.ok(line > 0 && Object.keys(fields).length === 3)
    }),
    runs
  )
})
