/** The search for the listeners of a container has a budget. A process in its own namespaces stands for one. */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { childrenOf } from '@hivemind/system'
import t from 'tap'
import { endpointsOf, takesConnections } from '../../../src/hypervisor/drivers/container/health/stage.ts'

const NAMESPACES = ['--net', '--pid', '--kill-child']
const SERVER = `net.createServer().listen(80, '0.0.0.0', () => console.log('listening'))
process.stdin.on('data', () => console.log(Array.from({ length: 10000 }, () => fs.openSync('/dev/null')).length))`
const skip =
  spawnSync('unshare', [...NAMESPACES, 'prlimit', '--nofile=11000', 'true']).status !== 0 &&
  'needs namespaces and 11,000 open files'

t.test('a container with too many open files reports no listeners', { skip }, async t => {
  const child = spawn('unshare', [...NAMESPACES, 'prlimit', '--nofile=11000', process.execPath, '-e', SERVER])
  t.teardown(() => {
    child.kill('SIGKILL')
  })
  await once(child.stdout, 'data')
  const [pid = 0] = childrenOf(child.pid ?? 0)
  t.strictSame(endpointsOf(pid), [{ host: '0.0.0.0', port: 80 }])
  child.stdin.write('\n')
  await once(child.stdout, 'data')
  t.strictSame([endpointsOf(pid), takesConnections(pid)], [[], true])
})
