/**
 * Goal: `hivemind join --explain` shows for each peer how a join would go, and changes nothing. Method: a real agent, a
 * port without a listener, a port with another protocol, and an unknown host name.
 */
import { createServer } from 'node:net'
import t from 'tap'
import { type CommandResult, freePort, run, startSite } from '../rig/index.ts'

const site = await startSite({ t })

interface Item {
  readonly peer: string
  readonly name: string
  readonly verdict: string
  readonly found: string
}
const itemsOf = ({ stdout }: CommandResult): readonly Item[] =>
  (JSON.parse(stdout) as { readonly items: readonly Item[] }).items
const failing = (result: CommandResult): readonly string[] =>
  itemsOf(result)
    .filter(({ verdict }) => verdict === 'failing')
    .map(({ name, found }) => `${name} ${found.split(':')[0]}`)

async function explain(peer: string, words: readonly string[] = [], name = 'newcomer'): Promise<CommandResult> {
  const listen = ['--listen', `127.0.0.1:${await freePort()}`]
  return await run(['join', peer, '--explain', '--name', name, '--json', ...listen, ...words])
}

t.test('a reachable peer passes every check, and the token is not used', async t => {
  const address = site.a.address
  const token = await site.token()
  for (const time of ['first', 'second']) {
    const result = await explain(address, ['--token', token])
    t.equal(result.code, 0, `${time}: ${result.stderr}`)
    t.same(
      itemsOf(result).map(({ name, verdict }) => `${name} ${verdict}`),
      [
        'name ok',
        'connection ok',
        'agent ok',
        'cluster ok',
        'version ok',
        'clock ok',
        'address ok',
        'token ok',
        'join ok'
      ]
    )
  }
  const { items } = await site.a.client.call('join-request-list', {})
  t.same(items, [], 'no join request was created')
})

t.test('an address at which the peer finds nobody, or another node, is reported', async t => {
  const { address } = site.a
  const adviceOn = async (advertised: string): Promise<string | undefined> =>
    itemsOf(await explain(address, ['--advertise', advertised])).find(({ name }) => name === 'address')?.found
  t.match(await adviceOn(`127.0.0.1:${await freePort()}`), /cannot reach .*: connection refused/)
  t.match(await adviceOn(address), /cannot reach .*: another node or program answers there/)
})

t.test('a taken name is reported with the exit code of the join', async t => {
  const result = await explain(site.a.address, ['--token', await site.token()], 'a')
  t.equal(result.code, 6)
  t.same(failing(result), ['join HIVE_NAME_TAKEN'])
})

t.test('a closed port, another protocol and an unknown host name have different errors', async t => {
  t.same(failing(await explain(`127.0.0.1:${await freePort()}`)), ['connection HIVE_LOOK_CONNECT'])
  t.same(failing(await explain('nowhere.invalid:7400')), ['name HIVE_LOOK_NAME'])
  const other = createServer(socket => socket.on('error', () => {}).end('220 mail.example ESMTP\r\n'))
  t.teardown(() => other.close())
  await new Promise<void>(resolve => other.listen(0, '127.0.0.1', resolve))
  const { port } = other.address() as { readonly port: number }
  const result = await explain(`127.0.0.1:${port}`)
  t.same(failing(result), ['agent HIVE_NET_HANDSHAKE'])
  t.equal(result.code, 3)
})
