/** `inPostgres` keeps a connection only after a commit. Method: a client that records its statements. */
import { EventEmitter } from 'node:events'
import t, { type Test } from 'tap'
import { inPostgres, type PostgresSql } from '../../src/consumers/postgres.ts'
import { EVENTS, holder } from './store-calls.ts'

const ROW = { cluster: 'C1', lineage: '0', fence: 9, position: null, follow_up: null, schema: 'public', isUsed: true }

class FakeClient extends EventEmitter {
  readonly statements: string[] = []
  isEnded = false

  async connect(): Promise<void> {}
  async end(): Promise<void> {
    this.isEnded = true
  }

  async query(text: string, values?: unknown[]): Promise<{ rows: unknown[]; command: string }> {
    this.statements.push(text)
    if (text === 'WRONG') throw new Error('syntax error')
    return { rows: [text.includes('SET position') ? { position: values?.[0] } : ROW], command: 'SELECT' }
  }
}

/** The handler fails at a negative number. */
function makeStore(t: Test, { setup = 'SETUP', statement = 'BOOK' } = {}) {
  const clients: FakeClient[] = []
  const transactions: Array<PostgresSql<FakeClient>> = []
  const newClient = (): FakeClient => {
    const client = new FakeClient()
    clients.push(client)
    return client
  }
  const store = inPostgres(
    newClient,
    EVENTS,
    async ({ payload }, sql) => {
      transactions.push(sql)
      await sql.query(statement)
      if (payload.n < 0) throw new Error('it is negative')
    },
    { setup }
  )
  const revocation = new AbortController()
  t.teardown(() => revocation.abort())
  const ended = (): boolean[] => clients.map(({ isEnded }) => isEnded)
  return { ...holder(t, store, 9, { signal: revocation.signal }), clients, transactions, revocation, ended }
}

t.test('a failed handler closes its connection without a commit, be it new or kept', async t => {
  const { apply, clients, ended } = makeStore(t)
  await t.rejects(apply(null, -1), /negative/)
  await apply(null, 1)
  await t.rejects(apply(null, -1), /negative/)
  t.strictSame(ended(), [true, true])
  t.strictSame(
    clients.map(({ statements }) => statements.at(-1)),
    ['BOOK', 'BOOK']
  )
})

t.test('a failed setup closes its connection', async t => {
  const { resume, ended } = makeStore(t, { setup: 'WRONG' })
  await t.rejects(resume(), /syntax/)
  t.strictSame(ended(), [true])
})

t.test('a connection is set up once, and kept until it breaks or the role is revoked', async t => {
  const { resume, apply, clients, revocation, ended } = makeStore(t)
  await resume()
  await apply(null, 1)
  t.equal(clients[0]?.statements.filter(text => text === 'SETUP').length, 1)
  clients[0]?.emit('error', new Error('reset'))
  await resume()
  t.strictSame(ended(), [true, false])
  revocation.abort()
  t.strictSame(ended(), [true, true])
})

t.test('of two connections that were in use at once, one is kept', async t => {
  const { resume, ended } = makeStore(t)
  await Promise.all([resume(), resume()])
  t.strictSame(ended().sort(), [false, true])
})

t.test('a handler can neither end its transaction nor use it afterwards', async t => {
  await t.rejects(makeStore(t, { statement: 'commit' }).apply(null, 1), /only the store may end/)
  const { apply, transactions } = makeStore(t)
  await apply(null, 1)
  await t.rejects(async () => await transactions[0]?.query('BOOK'), /has ended/)
})

t.test('a batch costs four round trips beside those of its handler', async t => {
  const { resume, apply, clients } = makeStore(t)
  await resume()
  const before = clients[0]?.statements.length
  await apply(null, 1, 2, 3)
  t.equal(clients[0]?.statements.slice(before).filter(text => text !== 'BOOK').length, 4)
})
