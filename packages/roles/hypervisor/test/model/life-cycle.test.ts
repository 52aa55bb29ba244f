/** The life cycle of a volume: what the compiler refuses, how states combine, and that the manual shows the tables. */
import { readFileSync } from 'node:fs'
import {
  BY_STAGE,
  BY_STATE,
  lifeOf,
  type PermissionTable,
  reasonsAgainst,
  volumeDefinition,
  volumeStateOf
} from '@hivemind/contracts'
import t from 'tap'
import type { GuestPlace } from '../../src/hypervisor/driver.ts'
import type { Writes } from '../../src/placement/writes.ts'
import { declared, restoreVm, type Volume } from '../../src/shared/vm.ts'

/** Never called: `check:types` fails if one of the marked lines compiles. */
const _mistakes = (volume: Volume, writes: Writes, ofTeam: GuestPlace): unknown => [
  // @ts-expect-error A volume has no CPUs.
  volume.cpus,
  // @ts-expect-error The fields of state are hidden.
  volume.moveTo,
  // @ts-expect-error They are not among the settings either.
  declared(volume).installed,
  // @ts-expect-error The field is misspelt.
  writes.change(volume, { problem: '', standbySecond: 5 }, ''),
  // @ts-expect-error Only a transition writes a field of state.
  writes.change(volume, { problem: '', installed: false }, ''),
  // @ts-expect-error A state has no row.
  BY_STATE as Omit<typeof BY_STATE, 'lost'> satisfies PermissionTable,
  // A team's driver sees the whole record.
  [ofTeam.vm.cpus, ofTeam.vm.install, ofTeam.vm.moveTo]
]

const PLACED = { ...volumeDefinition(), installed: true, install: 1, placed: 1 }
const volumeOn = (parent: string, fields = {}) => ({ ...restoreVm('V', 'volume.v', { ...PLACED, ...fields }), parent })

t.test('a state permits only what the state of its disk permits too', async t => {
  const move = { moveTo: 'b', move: 1 }
  const follows = { id: 'O', install: 1, group: ['O'] }
  t.strictSame(reasonsAgainst(volumeOn('a'), 'backup'), [])
  t.strictSame(reasonsAgainst(volumeOn('a', move), 'backup'), ['moving'])
  t.strictSame(reasonsAgainst(volumeOn('', move), 'backup'), ['moving', 'no-node'])
  t.strictSame(reasonsAgainst(volumeOn('a', { follows, installed: false }), 'backup'), ['standby', 'no-disk'])
})

t.test('an invalid field leaves the rest of a record readable', async t => {
  const definition = { ...PLACED, made: 1, stamp: 7, replaces: 'old-web' }
  t.strictSame(volumeStateOf(lifeOf({ id: 'V', name: 'v', parent: 'a', definition })), { name: 'ready' })
})

t.test('the manual has the tables of the code', async t => {
  const page = readFileSync(new URL('../../../../sdk/contracts/src/life-cycle/README.md', import.meta.url), 'utf8')
  const linesOf = (table: Record<string, object>): string[] =>
    [
      ['', ...Object.keys(Object.values(table)[0] ?? {})],
      ...Object.entries(table).map(([name, row]) => [name, ...Object.values(row)])
    ].map(cells => `| ${cells.join(' | ')} |`)
  t.strictSame(
    page.split('\n').filter(line => line.startsWith('| ')),
    [BY_STATE, BY_STAGE].flatMap(linesOf)
  )
})
