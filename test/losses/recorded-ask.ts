/** Finds the input that a command sends to a role, so that a test can send it as a program would. */
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { run, type Site } from '../rig/index.ts'

/** Run a command through a proxy to the agent `a`. @returns the input of its last request for that ask */
export async function recordInput(site: Site, ask: string, words: readonly string[]): Promise<object> {
  let input: object = {}
  await using proxy = createServer(async (incoming, answer) => {
    const { method, url: path = '', headers } = incoming
    const body = await text(incoming)
    if (path.endsWith(`/asks/${ask}`)) input = JSON.parse(body).input
    request({ socketPath: join(site.a.dataDir, 'agent.sock'), method, path, headers }, response =>
      response.pipe(answer.writeHead(response.statusCode ?? 502, response.headers))
    ).end(body)
  })
  const socket = site.path('proxy.sock')
  await once(proxy.listen(socket), 'listening')
  await run([...words, '--addr', `unix://${socket}`])
  return input
}
