/** Goal: of all disks that restores have left, a refresh may delete only those that earlier refreshes have replaced. */
import {
  ADMIN_ONLY_MARK,
  disposableDisk,
  type GuestRow,
  isDiscardedBy,
  isDueForDeletion,
  type Replaced,
  volumeDefinition
} from '@hivemind/contracts'
import t from 'tap'
import { withPredecessor } from '../../../src/placement/replacements/history.ts'
import type { PlacementView } from '../../../src/placement/view.ts'
import { restoreVm } from '../../../src/shared/vm.ts'

const NAME = 'volume.staging_data'
const rowOf = (id: string, replaced?: Replaced): GuestRow => ({
  id,
  kind: 'vm',
  name: NAME,
  parent: 'a',
  tags: {},
  definition: { ...volumeDefinition(), installed: true, replaced }
})
const reportOf = (id: string, more = {}) => ({ id, name: NAME, run: null, writtenAt: 5, sizeMiB: 64, ...more })

/** One volume on the node `a`, with the disks that the node keeps. */
class History {
  row = rowOf('D0')
  readonly kept = new Set<string>()

  get replaced(): Replaced {
    return this.row.definition['replaced'] as Replaced
  }
  get disposable(): string[] {
    return [...this.kept].filter(id => disposableDisk(this.row, reportOf(id)))
  }

  /** @param discards - makes it a refresh */
  replace(id: string, discards?: string[], reachable = true): this {
    const guests = new Map([...this.kept].map(id => [id.toLowerCase(), { kept: reportOf(id) }]))
    const host = { id: 'a', reachable, guests }
    const view = { hosts: new Map([['a', host]]), members: new Map([['a', host]]) } as unknown as PlacementView
    const old = { ...restoreVm(this.row.id, NAME, this.row.definition), parent: 'a', tags: this.row.tags }
    const membership = { set: id, at: 1, name: NAME, discards: discards && { ids: discards, services: [] } }
    this.kept.add(old.id).delete(id)
    this.row = rowOf(id, withPredecessor({ set: id, at: 1, ids: [] }, old, { row: rowOf(id), membership }, view, 10))
    return this
  }

  refresh(id: string): this {
    return this.replace(id, this.disposable)
  }

  succeed(): this {
    const { discards } = this.replaced
    this.row = rowOf(this.row.id, { ...this.replaced, ...(discards && { discards: { ...discards, isDue: true } }) })
    return this.delete()
  }

  delete(): this {
    for (const id of this.kept) if (isDueForDeletion(this.row, reportOf(id))) this.kept.delete(id)
    return this
  }
}

t.test('after 30 refreshes, only the last disk and that of another restore are kept, and both are known', async t => {
  const history = new History().replace('D1')
  for (let number = 2; number <= 31; number++) history.refresh(`D${number}`).succeed()
  t.strictSame([...history.kept], ['D0', 'D30'])
  t.strictSame(history.replaced.ids, ['D30', 'D29', 'D0'])
})

t.test('the disks that refreshes of 0.1.5 have kept have no mark, and stay', async t => {
  const history = new History()
  history.row = rowOf('D2', { set: 'old', at: 1, ids: ['D1', 'D0'] })
  history.kept.add('D0').add('D1')
  t.strictSame([...history.replace('D3', ['D0', 'D1']).succeed().refresh('D4').succeed().kept], ['D0', 'D1', 'D3'])
})

t.test('a disposable disk is remembered as admin-only, also after its copy was opened', async t => {
  const history = new History().refresh('D1')
  history.row = { ...history.row, tags: ADMIN_ONLY_MARK }
  const { disposable, adminOnly } = history.refresh('D2').refresh('D3').replaced
  t.strictSame([disposable, adminOnly], [['D2', 'D1', 'D0'], ['D1']])
})

t.test('a refresh deletes nothing before it has succeeded, and the next one catches up', async t => {
  const history = new History().refresh('D1').refresh('D2').delete().refresh('D3').delete()
  t.strictSame([...history.kept], ['D0', 'D1', 'D2'])
  t.strictSame([...history.succeed().kept], ['D2'])
})

t.test('a refresh deletes only what it has announced', async t => {
  const history = new History().refresh('D1').refresh('D2').replace('D3', ['D1']).succeed()
  t.strictSame([...history.kept], ['D0', 'D2'])
})

t.test('the disk that an undo replaces stays, and that to which it returns loses its mark', async t => {
  const history = new History().refresh('D1').replace('D0')
  t.strictSame([history.replaced.disposable, [...history.kept]], [undefined, ['D1']])
  t.strictSame([...history.refresh('D2').succeed().refresh('D3').succeed().kept], ['D1', 'D2'])
})

t.test('an announced disk stays if the refresh itself replaces it', async t => {
  const history = new History().refresh('D1')
  const announced = history.disposable
  t.strictSame([...history.replace('D0').replace('D2', announced).succeed().kept], ['D1', 'D0'])
})

t.test('a disk stays if it has late writes, is in use, has another name or is on an older node', async t => {
  const { row } = new History().replace('D1', [], false).refresh('D2')
  t.equal(isDiscardedBy(row, reportOf('D0', { writtenAt: 10 })), true)
  for (const more of [
    { writtenAt: 11 },
    { writtenAt: undefined },
    { isMounted: true },
    { run: 1 },
    { holder: 'b' },
    { name: 'volume.rescued' },
    { sizeMiB: undefined }
  ])
    t.equal(isDiscardedBy(row, reportOf('D0', more)), false, Object.keys(more).join())
})
