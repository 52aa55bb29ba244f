/** What `plan` asks the agent for. */
import { HivemindError } from '@hivemind/base'
import t from 'tap'
import { neededRows } from '../../src/configuration/needed-rows.ts'

const ROWS = [
  { name: 'own', tags: { 'hivemind-source': 'main' } },
  { name: 'dropped', tags: { 'hivemind-source': 'main' } },
  { name: 'foreign', tags: {} },
  { name: 'other', tags: {} }
]

async function read(path: string[], names: string[], count: number, source?: string) {
  const asked: string[] = []
  const call = async (
    route: string,
    { query, params }: { query?: { selector?: string }; params?: { name: string } }
  ) => {
    asked.push(`${route} ${query?.selector ?? params?.name ?? 'all'}`)
    if (route === 'resource-list')
      return { items: ROWS.filter(({ tags }) => query?.selector === undefined || 'hivemind-source' in tags) }
    const item = ROWS.find(({ name }) => `site/${name}` === params?.name)
    if (item === undefined) throw new HivemindError({ code: 'HIVE_NOT_FOUND', message: 'none' } as never)
    return { item }
  }
  const configuration = { source, entries: new Map([[path.join('.'), names.map(key => ({ key }))]]) }
  const rowsOf = neededRows({ call } as never, configuration as never, [{ name: 'site', resources: count }] as never)
  return { rows: (await rowsOf('site', { path } as never)).map(({ name }) => name), asked }
}

t.test('of a large kind, only the resources of the source and the named ones are read', async t => {
  t.strictSame(await read(['resources', 'site'], ['own', 'foreign', 'new'], 100_000, 'main'), {
    rows: ['own', 'dropped', 'foreign'],
    asked: ['resource-list hivemind-source=main', 'resource-show site/foreign', 'resource-show site/new']
  })
})

t.test('a section without entries is read only for pruning', async t => {
  t.strictSame((await read(['resources', 'site'], [], 100_000, 'main')).rows, ['own', 'dropped'])
  t.strictSame((await read(['users'], [], 100_000)).asked, [])
})

t.test('a shipped kind is read whole if one of its resources could be pruned', async t => {
  t.strictSame((await read(['routes'], [], 100_000, 'main')).rows, ['own', 'dropped', 'foreign', 'other'])
})

t.test('a small kind, and a shipped one with entries, are read whole', async t => {
  t.strictSame((await read(['resources', 'site'], ['new'], 4)).asked, ['resource-list all'])
  t.strictSame((await read(['routes'], ['new'], 100_000, 'main')).asked, ['resource-list all'])
})
