/** Goal: a session begins and ends in the right place. Method: the few globals of a browser, and a made-up agent. */
import t from 'tap'

const storage = (items = new Map<string, string>()) => ({
  getItem: (key: string) => items.get(key) ?? null,
  setItem: items.set.bind(items),
  removeItem: items.delete.bind(items)
})
const location = new URL('https://hive.test/ui/')
const go = (address: string): void => {
  location.href = new URL(address, location).href
}
const asked: string[] = []
for (const [name, value] of Object.entries({
  location,
  localStorage: storage(),
  sessionStorage: storage(),
  addEventListener() {},
  history: { replaceState: (_state: null, _title: string, address: string) => go(address) },
  async fetch(path: string) {
    asked.push(path)
    return Response.json({}, { status: path.endsWith('/v1/revoked') ? 401 : 200 })
  }
}))
  Object.defineProperty(globalThis, name, { value })
// Not a static import: it needs the globals, and their types are only in the project of the pages.
const { agentFetch, takeLoginLink } = await import(import.meta.resolve('../src/agent/session.ts'))

async function openLink(path: string): Promise<string> {
  go(`${path}#hml_ann_${'a'.repeat(43)}`)
  await takeLoginLink()
  return location.hash
}

t.test('a new link leads back to the view in which the session has ended, once', async t => {
  t.equal(await openLink('/ui/'), '')
  go('#/nodes/b')
  t.match(
    await agentFetch('/v1/revoked').then(
      () => null,
      (error: unknown) => error
    ),
    { status: 401 }
  )
  t.same([await openLink('/ui/'), await openLink('/ui/')], ['#/nodes/b', ''])
})

t.test('below a path of a proxy, the console has a session of its own, and calls nothing above that path', async t => {
  for (const base of ['/hive', '//other.test']) {
    asked.length = 0
    go(`https://hive.test${base}/ui/#hml_ann_${'a'.repeat(43)}`)
    const session = await import(`${import.meta.resolve('../src/agent/session.ts')}?${base}`)
    t.equal(session.isSignedIn(), false)
    await session.takeLoginLink()
    t.same(asked, [`https://hive.test${base}/v1/login`])
  }
})
