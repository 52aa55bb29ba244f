/** Notices reach a real web hook and a real mail server, and errors do not tell their secrets. */
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Server } from 'node:net'
import t from 'tap'
import type { BudgetNotice } from '../src/budgets/budget-notices.ts'
import { BudgetWatch, notify } from '../src/budgets/budget-watch.ts'
import { ledger } from '../src/spending.ts'
import type { FleetContext } from '../src/view.ts'

const NOTICE: BudgetNotice = {
  id: 'C1.2026-12.px.80',
  cluster: 'prod',
  month: '2026-12',
  pool: 'px',
  percent: 80,
  spent: 800,
  budget: 1_000,
  text: 'prod: 80 %'
}
const listen = async (server: Server): Promise<number> => {
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  return (server.address() as AddressInfo).port
}
const contextOf = (secrets: Readonly<Record<string, string>>): FleetContext =>
  ({
    signal: new AbortController().signal,
    config: { mail: { from: 'hive@example.org', to: ['ops@example.org'] } },
    async secret(name: string) {
      const found = secrets[name]
      if (found !== undefined) return found
      throw Object.assign(new Error('there is none'), { code: 'HIVE_SECRET_UNKNOWN' })
    }
  }) as unknown as FleetContext

t.test('a web hook gets JSON, and its key is in no error', async t => {
  const bodies: string[] = []
  const port = await listen(
    createHttpServer((request, response) => {
      request
        .on('data', chunk => bodies.push(String(chunk)))
        .on('end', () => response.writeHead(request.url === '/key' ? 204 : 403).end())
    })
  )
  t.equal(await notify('webhook', NOTICE, contextOf({ 'fleet-webhook': `http://127.0.0.1:${port}/key` })), true)
  t.same(JSON.parse(bodies[0] ?? ''), NOTICE)
  const wrong = notify('webhook', NOTICE, contextOf({ 'fleet-webhook': `http://127.0.0.1:${port}/wrong` }))
  await t.rejects(wrong, { message: 'the web hook answered 403' })
  t.equal(await notify('webhook', NOTICE, contextOf({})), false)
})

t.test('a mail server gets a message with an id that does not change', async t => {
  let received = ''
  const port = await listen(
    createServer(socket => {
      let isData = false
      socket.on('error', () => {}).write('220 ready\r\n')
      socket.on('data', chunk => {
        received += String(chunk)
        if (isData && !received.endsWith('\r\n.\r\n')) return
        const isCommand = !isData
        isData = isCommand && String(chunk).startsWith('DATA')
        socket.write(isData ? '354 go on\r\n' : '250 ok\r\n')
      })
    })
  )
  t.equal(await notify('mail', NOTICE, contextOf({ 'fleet-smtp': `smtp://127.0.0.1:${port}` })), true)
  t.match(received, /RCPT TO:<ops@example.org>/)
  t.match(received, /Message-ID: <C1.2026-12.px.80@hivemind.invalid>/i)
  t.match(received, /Subject: prod: 80 %/)
})

t.test('a channel that does not answer is tried once, whatever is due', async t => {
  const tried: string[] = []
  const watch = new BudgetWatch({
    now: () => Date.UTC(2026, 11, 1),
    async notify(channel, { pool }) {
      tried.push(`${channel} ${pool}`)
      throw new Error('no answer')
    }
  })
  const uses = ['a', 'b'].map(pool => ({ pool, budget: 1_000, spent: 0, isExhausted: true }))
  const context = {
    ...contextOf({}),
    cluster: { id: 'C1', name: 'prod' },
    log() {},
    view: { ledger: ledger.parse({}) }
  } as unknown as FleetContext
  t.match(await watch.notify(uses, context), /no answer/)
  t.same(tried, ['webhook a', 'mail a'])
})
