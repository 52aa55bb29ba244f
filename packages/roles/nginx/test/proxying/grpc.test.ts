/** Calls of Debian's gRPC library through the real nginx. */
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { instanceAt } from '../../src/routes/instance.ts'
import { Nginx, route, skip } from '../nginx.ts'

const PYTHON = '/usr/bin/python3'
const PEERS = join(import.meta.dirname, 'grpc_peers.py')
const lacksGrpc = spawnSync(PYTHON, ['-c', 'import grpc']).status !== 0 && 'needs python3-grpcio'

t.test(
  'calls, streams and errors of gRPC pass, beside an instance that is gone',
  { skip: skip || lacksGrpc },
  async t => {
    const nginx = new Nginx({ grpcListen: ['unix:grpc.sock'] })
    const server = spawn(PYTHON, [PEERS, 'server'], { stdio: ['pipe', 'pipe', 'inherit'] })
    t.teardown(async () => {
      server.stdin.end()
      await nginx.stop()
    })
    const port = Number(String((await once(server.stdout, 'data'))[0]))
    await nginx.start([
      route('rpc.test', '/test.Echo', 'service:rpc', { protocol: 'grpc', requestHeaders: ['X-Team: a'] })
    ])
    const gone = await nginx.serve('gone')
    nginx.lastServer.close()
    await nginx.putInstances({ 'service:rpc': [gone, instanceAt('127.0.0.1', port, 'a')] })
    const target = `unix:${join(nginx.directory, 'grpc.sock')}`
    const { stdout } = await promisify(execFile)(PYTHON, [PEERS, 'client', target, 'rpc.test'])
    t.same(stdout.trim().split('\n'), ['2000000 http a', 'A B', 'NOT_FOUND no such thing'])
  }
)
