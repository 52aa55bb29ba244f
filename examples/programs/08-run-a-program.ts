/**
 * A role that runs a program and offers it as a service. The program survives an update of the role, and is restarted
 * when it is killed.
 *
 * Start a lab with `hivemind lab up`, then in another terminal:
 *   HIVEMIND_ADDR=unix://$HOME/.hivemind/lab/a/agent.sock node examples/programs/08-run-a-program.ts
 *
 * docs/reference/role-sdk.md explains `process` and `serve`.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@hivemind/api'

const client = connect({ addr: process.env['HIVEMIND_ADDR'] ?? 'unix:///var/lib/hivemind/agent.sock' })
const directory = mkdtempSync(join(tmpdir(), 'run-a-program-'))

// The program: any server that stays in the foreground. It knows nothing of hivemind.
// Other nodes connect to the address of this node, so it must not listen on 127.0.0.1 only.
const server = join(directory, 'server.js')
writeFileSync(
  server,
  `require('node:http').createServer((_, answer) => answer.end(String(process.pid)))
  .listen(process.env.PORT_HTTP)`
)

const path = join(directory, 'greeter.ts')
writeFileSync(
  path,
  `import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'greeter', version: '1.0.0', holders: 'every', publishes: ['services'],
  config: z.object({ tag: z.string() }),
  processes: {
    server: {
      lifetime: 'role', command: ['${process.execPath}', '${server}'],
      ports: { http: 0 }, ready: 'http', outlives: ['updating']
    }
  },
  select: () => null,
  async reconcile (_view, { config, process, serve, report }) {
    const { ports } = await process('server').start()
    await serve('greeter', { port: ports.http, tags: [config.tag], process: 'server' })
    report(config.tag + ' on port ' + ports.http)
  }
})
`
)

/** Enable the role, and wait until it reports that its server is ready. @returns the port */
async function enable(tag: string): Promise<number> {
  const { name } = await client.status()
  await client.call('role-enable', { body: { source: { type: 'path', at: path }, members: [name], config: { tag } } })
  for (const end = Date.now() + 30_000; Date.now() < end; await new Promise(resolve => setTimeout(resolve, 50))) {
    const {
      item: { here }
    } = await client.call('role-show', { params: { name: 'greeter' } })
    const [, found, port] = /^(\w+) on port (\d+)$/.exec(here?.report ?? '') ?? []
    if (found === tag) return Number(port)
  }
  throw new Error('timed out')
}
/** The pid of the server; null while it does not answer. */
const ask = async (port: number): Promise<number | null> =>
  await fetch(`http://127.0.0.1:${port}`).then(
    async answer => Number(await answer.text()),
    () => null
  )

const port = await enable('blue')
const pid = await ask(port)
console.log(`the server answers: ${pid !== null}`)

console.log(
  `after an update of the role it is the same one: ${(await enable('green')) === port && (await ask(port)) === pid}`
)

process.kill(pid ?? 0, 'SIGKILL')
let next = await ask(port)
while (next === null || next === pid) {
  await new Promise(resolve => setTimeout(resolve, 50))
  next = await ask(port)
}
console.log('it was killed, and answers again')

await client.call('role-disable', { params: { name: 'greeter' } })
while ((await ask(port)) !== null) await new Promise(resolve => setTimeout(resolve, 50))
console.log('the role is disabled, and its server has ended')

client.close()
rmSync(directory, { recursive: true })
