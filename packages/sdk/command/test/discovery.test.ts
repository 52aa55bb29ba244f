import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { findAgent } from '../src/discovery/discovery.ts'

const NONE = { 'data-dir': undefined, addr: undefined }
const env = { HOME: '/nonexistent' }

t.test('flags override the environment, and an address overrides a directory', async t => {
  t.match(findAgent({ 'data-dir': '/d', addr: undefined }, { ...env, HIVEMIND_ADDR: 'unix:///e.sock' }), {
    addr: 'unix:///d/agent.sock',
    dataDir: '/d',
    from: 'flag'
  })
  t.match(findAgent({ 'data-dir': '/d', addr: 'unix:///f.sock' }, env), { addr: 'unix:///f.sock', dataDir: '/d' })
  t.match(findAgent(NONE, { ...env, HIVEMIND_ADDR: 'unix:///e.sock', HIVEMIND_DATA_DIR: '/e' }), {
    addr: 'unix:///e.sock',
    dataDir: '/e',
    from: 'environment'
  })
  t.match(findAgent(NONE, { ...env, HIVEMIND_DATA_DIR: '/e' }), { addr: 'unix:///e/agent.sock', from: 'environment' })
})

t.test('an address can be a path, or host and port', async t => {
  t.equal(findAgent({ ...NONE, addr: '/run/a.sock' }, env).addr, 'unix:///run/a.sock')
  t.equal(findAgent({ ...NONE, addr: '127.0.0.1:7480' }, env).addr, 'http://127.0.0.1:7480')
})

t.test('a running lab is found by default', async t => {
  const home = t.testdir()
  t.equal(findAgent(NONE, { HOME: home }).from, 'default')
  mkdirSync(join(home, '.hivemind/lab/a'), { recursive: true })
  writeFileSync(join(home, '.hivemind/lab/a/agent.sock'), '')
  t.match(findAgent(NONE, { HOME: home }), { from: 'lab', addr: `unix://${home}/.hivemind/lab/a/agent.sock` })
})
