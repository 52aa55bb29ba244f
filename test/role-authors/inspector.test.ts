/**
 * Goal: under `role dev --inspect` a role with one holder rests at a breakpoint and goes on, and nowhere else.
 * Method: Node's own client, `node inspect`. The rest exceeds the limits for hangs and for stalls; `REST_SECONDS=120`
 * makes it longer.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { RoleHere } from '@hivemind/api'
import { readListeners } from '@hivemind/system/sockets'
import t from 'tap'
import { Desk, DevSession } from '../rig/clients/role-dev.ts'
import { isAlive, Site, until } from '../rig/index.ts'

const REST_MS = Number(process.env['REST_SECONDS'] ?? 16) * 1_000
const AGENT = fileURLToPath(new URL('../../packages/node/agent/bundle/main.js', import.meta.url))

const desk = new Desk()
t.teardown(async () => {
  await desk.clear()
})

const code = (mark: string): string => `import { existsSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { defineRole } from '@hivemind/role'
import * as z from 'zod'
export const role = defineRole({
  name: 'ledger', version: '1.0.0', holders: 'one', stallMs: 5_000, config: z.object({}),
  watches: { resources: ['account'] }, proposes: { events: ['ledger.seen'] },
  select: ({ resources }) => resources.map(({ name }) => name),
  async reconcile (names: string[], context) {
    if (names.length === 0) return
    while (!existsSync('${desk.home}/go')) await pause(50)
    const seen: string = '${mark} ' + names.join()
    await context.confirm()
    await context.propose({ type: 'event-appended', body: { event: 'ledger.seen', payload: seen } })
    context.log('info', 'wrote ' + seen)
  },
  consumes: { orders: { events: { 'shop.ordered': z.number() }, apply: (_, { log }) => log('info', 'applied') } }
})`
const BREAKPOINT = 13

desk.save('ledger/index.ts', code('first'))
const dev = desk.develop('ledger', ['--inspect'])
const here = async (): Promise<RoleHere> =>
  (JSON.parse((await dev.type('role show ledger --json')).stdout) as { item: { here: RoleHere } }).item.here
const [, port = ''] = await dev.prints(/Attach a debugger to 127\.0\.0\.1:(\d+)/)

/** Attach to the process that has announced its inspector last, and set the breakpoint. */
async function attach(): Promise<DevSession> {
  await dev.prints(new RegExp(`Debugger listening on ws://127\\.0\\.0\\.1:${port}/[\\s\\S]*has reconciled`))
  const child = spawn(process.execPath, ['inspect', `127.0.0.1:${port}`], { env: {} })
  let written = ''
  child.stdout.on('data', chunk => {
    written += String(chunk)
  })
  const client = new DevSession({ child, written: () => written, ended: once(child, 'close').then(() => {}) }, {})
  t.teardown(async () => {
    await client.end('SIGKILL')
  })
  await client.prints(/debug> /)
  child.stdin.write(`setBreakpoint('ledger/index.ts', ${BREAKPOINT})\n`)
  await client.prints(/context\.confirm/)
  return client
}

const BREAK = new RegExp(`break in .*index\\.ts:${BREAKPOINT}`)
const first = await attach()

t.test('the inspector listens on loopback only', async t => {
  t.strictSame(
    readListeners('tcp')
      .filter(one => one.port === Number(port))
      .map(({ host }) => host),
    ['127.0.0.1']
  )
})

t.test('the command warns that every account can use the inspector', async t => {
  t.match(
    dev.command.written(),
    /warning: the debugger needs no password, .* every account on this machine can run code/
  )
})

t.test('a role rests at a breakpoint, and goes on in the same process and under the same fence', async t => {
  const creating = dev.type('resource create account main') // It waits a while for the role.
  const { pid, fence } = await until('a long reconcile', async () => {
    const status = await here()
    return status.reconcilingMs > 0 && status
  })
  desk.save('go', '')
  await first.prints(BREAK)
  await dev.type('log append --type shop.ordered 1')
  await Promise.all([creating, pause(REST_MS)])
  t.hasStrict(await here(), { pid, fence, crashes: 0, problem: '' })
  first.command.child.stdin?.write('exec seen\n')
  await first.prints(/first main/)
  first.command.child.stdin?.write('cont\n')
  await until('its work', () => /wrote first main/.test(dev.command.written()) && /applied/.test(dev.command.written()))
  t.hasStrict(await here(), { pid, fence, crashes: 0, problem: '' })
})

t.test('a save replaces a role that rests, and its lease expires as ever without the agent', async t => {
  const second = dev.type('resource create account second')
  await first.prints(BREAK)
  desk.save('ledger/index.ts', code('next'))
  const client = await attach()
  const { pid } = await here()
  const third = dev.type('resource create account third')
  await client.prints(BREAK)
  process.kill(dev.agentPid, 'SIGSTOP')
  await until('the end of the role', () => !isAlive(pid ?? 0)).finally(() => process.kill(dev.agentPid, 'SIGCONT'))
  t.ok(await dev.prints(/its lease expired/))
  await Promise.all([second, third])
})

t.test('without --inspect, a stall is detected and no inspector listens', async t => {
  desk.save('stalls/index.ts', code('').replace('if (names.length === 0) return', 'await new Promise(() => {})'))
  const plain = desk.develop('stalls')
  await plain.prints(/role process exited.*its reconcile has made no progress for over 5 s/)
  t.notMatch(plain.command.written(), /Debugger listening/)
})

t.test('SIGUSR1 opens no inspector in a role', async t => {
  const signal =
    "process.kill(process.pid, 'SIGUSR1'); await pause(1_000); const { url } = await import('node:inspector')"
  const report = "context.log('info', 'inspector: ' + url())"
  desk.save('signalled/index.ts', code('').replace('if (names.length === 0) return', `${signal}; return ${report}`))
  const [, url] = await desk.develop('signalled').prints(/inspector: (\S+)|ended by (SIGUSR1)/)
  t.notMatch(String(url), /^ws:/)
})

t.test('the agent of a real node refuses the options of role dev', async t => {
  const site = new Site({ t })
  const { dataDir } = await site.init()
  await site.a.kill()
  const exitOf = async (directory: string, channel: 'ipc' | 'ignore'): Promise<unknown> => {
    const words = [AGENT, 'run', '--data-dir', directory, '--standby', '--role-dev', desk.home]
    const child = spawn(process.execPath, words, { stdio: ['ignore', 'ignore', 'ignore', channel], timeout: 30_000 })
    return (await once(child, 'exit'))[0]
  }
  t.strictSame([await exitOf(dataDir, 'ipc'), await exitOf(join(desk.home, 'new'), 'ignore')], [2, 2])
})
