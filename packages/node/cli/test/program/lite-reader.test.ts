/** How `hivemind-lite` reads the agent's socket, with servers that answer in unusual ways. */
import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { META, member } from '../answering.ts'
import { directory } from '../directory.ts'
import { type Ran, ranLite } from '../running.ts'

const answerWith = (names: readonly string[]): Buffer =>
  Buffer.from(
    JSON.stringify({
      apiVersion: 'hivemind/v1',
      kind: 'MemberList',
      meta: META,
      items: names.map(name => member(name))
    })
  )

/** Runs `nodes`. The HTTP versions show whether the quick request was enough, or the whole client had to ask again. */
async function nodesFrom(
  t: Test,
  serve: RequestListener,
  timeout = '1m'
): Promise<Ran & { readonly versions: readonly string[] }> {
  const path = join(directory(t), 'agent.sock')
  const versions: string[] = []
  const server = createServer((request, response) => {
    versions.push(request.httpVersion)
    response.setHeader('content-type', 'application/json')
    serve(request, response)
  })
  await once(server.listen(path), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return { ...(await ranLite(['nodes', '--json', '--timeout', timeout, '--addr', `unix://${path}`])), versions }
}

const namesIn = (out: string): readonly string[] =>
  (JSON.parse(out) as { items: Array<{ name: string }> }).items.map(({ name }) => name)

t.test('one request reads a large answer whose parts end in the middle of characters', async t => {
  const names = Array.from({ length: 5_000 }, (_, at) => `${'€'.repeat(200)}${at}`)
  const answer = answerWith(names)
  const { exit, out, versions } = await nodesFrom(t, (_, response) => {
    for (let at = 0; at < answer.length; at += 10_000) response.write(answer.subarray(at, at + 10_000))
    response.end()
  })
  t.same([exit, versions], [0, ['1.0']])
  t.equal(namesIn(out).join(), names.join())
})

const SPOILED: Readonly<Record<string, RequestListener>> = {
  'a truncated answer': (_, response) => response.write(answerWith(['bad']).subarray(0, -1), () => response.destroy()),
  'a connection that closes without an answer': (_, response) => response.destroy(),
  'an answer with another status than 200': (_, response) => response.writeHead(503).end(answerWith(['bad'])),
  'an answer of another program': (_, response) => response.end('{"items":[]}')
}

for (const [title, spoil] of Object.entries(SPOILED)) {
  t.test(`after ${title}, the whole client asks again`, async t => {
    const { exit, out, versions } = await nodesFrom(t, (request, response) =>
      request.httpVersion === '1.0' ? spoil(request, response) : response.end(answerWith(['good']))
    )
    t.same([exit, namesIn(out), versions], [0, ['good'], ['1.0', '1.1']])
  })
}

t.test('an agent that hangs, before or during its answer, gives a timeout', async t => {
  const hangs: readonly RequestListener[] = [() => {}, (_, response) => response.write('{')]
  for (const hang of hangs) {
    const { out, err } = await nodesFrom(t, hang, '100ms')
    t.equal(out, '')
    t.match(err, /HIVE_TIMEOUT/)
  }
})
