/** The listener as a process, which changes where it listens. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { readIfAny } from '@hivemind/system'
import t from 'tap'
import { digestOf, type ListenerState, readState, THIS_BOOT } from '../../src/ssh-proxy/sessions.ts'

const LISTENER = fileURLToPath(new URL('../../src/listener.ts', import.meta.url))

const APPLY_MS = 20_000

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as { readonly port: number }
  server.close()
  return port
}

const isOpen = async (host: string, port: number): Promise<boolean> =>
  await new Promise(resolve => {
    const socket = connect({ host, port }, () => resolve(true)).on('error', () => resolve(false))
    socket.on('connect', () => socket.destroy())
  })

t.test('the address changes on the same port, also when both cannot be open at once', async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hivemind-listener-'))
  const port = await freePort()
  writeFileSync(join(directory, 'authorized_keys'), '')
  const write = (address: string): string => {
    const settings = JSON.stringify({ port, address, connectionsMax: 0 })
    writeFileSync(join(directory, 'listener.json'), settings)
    return digestOf('', settings)
  }
  let digest = write('127.0.0.1')
  const listener = spawn(process.execPath, [...process.execArgv, LISTENER], { cwd: directory, stdio: 'ignore' })
  const other = createServer().listen(port, '127.0.0.3')
  t.teardown(() => {
    listener.kill()
    other.close()
    rmSync(directory, { recursive: true })
  })
  const applied = async (problem: RegExp): Promise<void> => {
    const endMs = performance.now() + APPLY_MS
    while (true) {
      const text = readIfAny(join(directory, 'connections.json'))
      const state = text === null ? null : (JSON.parse(text) as ListenerState)
      if (state?.applied === digest && problem.test(state.problem)) return
      if (performance.now() > endMs) throw new Error(`expected a problem like ${problem}; found ${text}`)
      await delay(10)
    }
  }
  const change = async (address: string, problem: RegExp, open: string): Promise<void> => {
    digest = write(address)
    listener.kill('SIGHUP')
    await applied(problem)
    t.ok(await isOpen(open, port), `${open} is open for ${address}`)
  }
  await applied(/^$/)
  await change('::ffff:127.0.0.1', /^$/, '127.0.0.1') // The same address for both versions of IP.
  await change('127.0.0.2', /^$/, '127.0.0.2')
  await change('127.0.0.3', /EADDRINUSE/, '127.0.0.2')
  await change('127.0.0.2', /^$/, '127.0.0.2')
  await change('127.0.0.3', /EADDRINUSE/, '127.0.0.2')
  other.close()
  await change('127.0.0.3', /^$/, '127.0.0.3')
})

t.test('a state that a power cut has damaged, or that is of an earlier boot, counts as none', async t => {
  t.chdir(t.testdir())
  const read = (text: string): number | undefined => {
    writeFileSync('connections.json', text)
    return readState()?.pid
  }
  t.strictSame(['', '\0\0\0', '{"pid":7,"boot":"earlier"}'].map(read), [undefined, undefined, undefined])
  t.strictSame([`{"pid":7,"boot":"${THIS_BOOT}"}`, '{"pid":7}'].map(read), [7, 7])
})
