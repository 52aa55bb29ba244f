/** A real resolver (unbound) gets our names, negative answers, and answers that need TCP. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { role } from '../../src/index.ts'
import { decode, encodeQuery } from '../dns-messages.ts'
import { freePort, missingProgram, UdpClient } from '../knot.ts'

const skip = missingProgram('unbound', ['-V'])
t.test('unbound resolves names of our zone', skip === null ? {} : { skip }, async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-dns-'))
  const home = process.cwd()
  process.chdir(directory)
  const ours = await freePort()
  const theirs = await freePort()
  const self = { id: '12D3KooWa', name: 'a' }
  const cluster = harness(role, { config: { zone: 'hive.example', listen: `127.0.0.1:${ours}` }, self })
    .apply({
      members: [{ id: self.id, name: 'a', addresses: ['10.0.0.1:7'], reachable: true }],
      resources: [
        ['long', 'TXT', 'x'.repeat(3_000)],
        ['www', 'CNAME', 'a.node.hive.example']
      ].map(([name = '', type = '', value]) => ({
        id: name,
        kind: 'dns-record',
        name,
        tags: {},
        parent: '',
        keys: [],
        version: 1,
        definition: { name: `${name}.hive.example`, type, values: [value] }
      }))
    })
    .grant()
  await cluster.settled()
  writeFileSync(
    'unbound.conf',
    `server:
  interface: 127.0.0.1
  port: ${theirs}
  directory: "${directory}"
  chroot: ""
  username: ""
  pidfile: ""
  use-syslog: no
  do-daemonize: no
  do-not-query-localhost: no
  module-config: "iterator"
  use-caps-for-id: yes
  root-hints: ""
  private-address: 192.0.2.0/24
remote-control:
  control-enable: no
stub-zone:
  name: "hive.example"
  stub-addr: 127.0.0.1@${ours}
`
  )
  const env = { ...process.env, PATH: `${process.env['PATH']}:/usr/sbin:/sbin` }
  const words = ['-d', '-c', join(directory, 'unbound.conf')]
  const child = spawn('unbound', words, { stdio: ['ignore', 'ignore', 'pipe'], env })
  let report = ''
  child.stderr.on('data', chunk => {
    report = (report + String(chunk)).slice(-4_000)
  })
  const client = await UdpClient.to(theirs)
  t.teardown(async () => {
    client.close()
    const ended = once(child, 'exit')
    if (child.kill('SIGKILL')) await ended
    await cluster.stop()
    process.chdir(home)
    rmSync(directory, { recursive: true, force: true })
  })
  const resolved = async (question: string) => {
    for (let tries = 0; tries < 60; tries++) {
      // It may still be starting.
      const answer = await client.query(encodeQuery(question, { edns: 4_096 }), 1_000)
      if (answer !== null && decode(answer).head !== 'SERVFAIL') return decode(answer)
    }
    throw new Error(`no answer to ${question}: ${report}`)
  }
  t.match(await resolved('a.node.hive.example A'), { head: 'NOERROR ra', answers: [/10\.0\.0\.1$/] })
  t.match(await resolved('www.hive.example A'), { head: 'NOERROR ra', answers: [/CNAME/, /10\.0\.0\.1$/] })
  t.match(await resolved('nothing.hive.example A'), { head: 'NXDOMAIN ra' })
  t.match(await resolved('node.hive.example A'), { head: 'NOERROR ra', answers: { length: 0 } })
  t.match(await resolved('long.hive.example TXT'), { head: 'NOERROR ra', answers: [/x{255}/] }, 'it came over TCP')
})
