/** Websockets through the real nginx: they outlive reloads and idle times, and are spread where a route asks for it. */
import { once } from 'node:events'
import { request } from 'node:http'
import type { Socket } from 'node:net'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import type { Instance } from '../../src/routes/instance.ts'
import { Nginx, route, skip } from '../nginx.ts'

t.test('websockets are balanced, and survive reloads', { skip }, async t => {
  const nginx = new Nginx()
  const sockets = new Set<Socket>()
  let isOver = false
  t.teardown(async () => {
    isOver = true
    for (const socket of sockets) socket.destroy()
    await nginx.stop()
  })
  const routes = [
    route('chat.test', '/', 'service:chat', { timeoutSeconds: 1 }),
    route('broken.test', '/', 'service:broken', { spread: true }),
    route('spread.test', '/', 'service:chat', { spread: true })
  ]
  await nginx.start(routes)
  async function echoServer(name: string): Promise<Instance> {
    const instance = await nginx.serve(name)
    nginx.lastServer.on('upgrade', (_, socket) => {
      socket.write(
        `HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\nName: ${name}\r\n\r\n`
      )
      socket.on('error', () => {}).pipe(socket)
    })
    return instance
  }
  async function open(host: string): Promise<{ readonly socket: Socket; readonly name: string }> {
    const headers = { host, connection: 'upgrade', upgrade: 'websocket' }
    const asked = request({ socketPath: join(nginx.directory, 'web.sock'), headers, agent: false }).end()
    const [answer, socket] = await Promise.race([once(asked, 'upgrade'), once(asked, 'response')])
    sockets.add((socket ?? answer.socket).on('error', () => {}))
    return { socket, name: answer.headers.name }
  }
  const echo = async (socket: Socket): Promise<string> =>
    await new Promise(resolve => {
      if (socket.destroyed) resolve('closed')
      socket
        .once('data', echoed => resolve(String(echoed)))
        .once('close', () => resolve('closed'))
        .write('ping')
    })
  const one = await echoServer('one')
  const two = await echoServer('two')
  await nginx.putInstances({ 'service:chat': [one] })

  await t.test('a websocket survives 20 changes of routes, and the timeout of its route', async t => {
    const { socket } = await open('chat.test')
    for (let at = 0; at < 20; at++) await nginx.reload([...routes, route(`${at}.test`, '/', 'service:chat')])
    await delay(1_500) // Idle for longer than the timeout.
    t.equal(await echo(socket), 'ping')
    const workers = async (): Promise<readonly number[]> => await delay(20, nginx.workers)
    while ((await workers()).length > cpus().length + 1);
    t.pass('only the worker that has it stays')
    socket.destroy()
  })

  await t.test('an instance that refuses websockets does not get all of them for having the fewest', async t => {
    const broken = await nginx.serve('broken', (_, answer) => answer.writeHead(500).end())
    await nginx.putInstances({ 'service:chat': [one], 'service:broken': [one, two, broken] })
    const names: string[] = []
    for (let at = 0; at < 60; at++) names.push((await open('broken.test')).name)
    t.ok(names.filter(name => name === undefined).length < 15, names.join())
  })

  await t.test('after a pool has grown, a few websockets move at a time, also from old workers', async t => {
    const counts: Record<string, number> = { one: 0, two: 0 }
    let moves = 0
    async function stayConnected(): Promise<void> {
      const { socket, name } = await open('spread.test')
      counts[name] = (counts[name] ?? 0) + 1
      socket.resume().once('close', () => {
        counts[name] = (counts[name] ?? 0) - 1
        moves++
        if (!isOver) stayConnected().catch(() => {})
      })
    }
    for (let at = 0; at < 10; at++) await stayConnected()
    const kept = await open('chat.test')
    await nginx.reload(routes)
    const startMs = performance.now()
    await nginx.putInstances({ 'service:chat': [one, two] })
    await until(() => (counts['two'] ?? 0) >= 4)
    t.ok(moves <= 2 + (performance.now() - startMs) / 900, 'one each second')
    t.ok(moves <= 5, `${moves} have moved`)
    await nginx.putInstances({ 'service:chat': [one] })
    await until(() => counts['one'] === 10)
    t.equal(await echo(kept.socket), 'ping', 'those of other routes stay')
  })
})
