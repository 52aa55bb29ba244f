/** What runc is told: names, users and variables that others have chosen stay what they are. */
import t from 'tap'
import { networkFiles } from '../../../src/hypervisor/drivers/container/network/etc-files.ts'
import { runtimeConfig } from '../../../src/hypervisor/drivers/container/spec/runtime-config.ts'
import { findIds } from '../../../src/hypervisor/drivers/container/spec/users.ts'
import { NO_CONFIG } from '../../../src/hypervisor/images/formats/image-config.ts'

const vm = { name: 'web', cpus: 2, memoryMiB: 64, command: [], environment: {} }
const input = {
  vm,
  image: NO_CONFIG,
  ids: { uid: 0, gid: 0, additionalGids: [] },
  init: '/bin/sh',
  files: '/files',
  etc: '/etc',
  cgroup: '/hivemind/x',
  filesMax: 512,
  seccomp: 'x64',
  hostname: 'web',
  network: { type: 'own' } as const
}

t.test('the guest replaces the command of the image, and adds to its environment', async t => {
  const image = { ...NO_CONFIG, entrypoint: ['/start'], command: ['a'], environment: ['PATH=/app', 'A=1=2'] }
  t.match(runtimeConfig({ ...input, image }), {
    process: { args: ['/start', 'a'], env: ['PATH=/app', 'TERM=xterm', 'A=1=2'] }
  })
  const own = { ...vm, command: ['--x', '$(id)'], environment: { A: 'b\nC=d' } }
  t.match(runtimeConfig({ ...input, image, vm: own }), {
    process: { args: ['/start', '--x', '$(id)'], env: ['PATH=/app', 'TERM=xterm', 'A=b\nC=d'] }
  })
  t.match(runtimeConfig(input), { process: { args: ['/bin/sh'] } })
})

t.test('limits are as ordered, and only root has capabilities', async t => {
  t.match(runtimeConfig(input), {
    linux: { resources: { memory: { limit: 67_108_864 }, cpu: { quota: 200_000, period: 100_000 } } },
    process: { noNewPrivileges: true, rlimits: [{ soft: 512, hard: 512 }] }
  })
  const config = JSON.stringify(runtimeConfig(input))
  t.notMatch(config, /SYS_ADMIN|SYS_MODULE|SYS_PTRACE|SYS_BOOT|NET_ADMIN/)
  t.match(runtimeConfig({ ...input, ids: { uid: 33, gid: 33, additionalGids: [] } }), {
    process: { capabilities: { effective: { length: 0 }, permitted: { length: 0 }, ambient: { length: 0 } } }
  })
})

t.test('the program of a client has the profile of the first process', async t => {
  const idle = { files: { source: '/idle', path: '/dev/idle', readOnly: true }, args: ['sleep'] }
  const confined = { apparmorProfile: 'ours' }
  t.has(runtimeConfig({ ...input, idle, profile: 'ours' }), { process: confined, clientProcess: confined })
  t.notMatch(JSON.stringify(runtimeConfig(input)), /apparmor/)
})

t.test('a system may only shut itself down if it cannot load a kernel with that right', async t => {
  const system = { ...input, init: '/sbin/init' }
  t.match(JSON.stringify(runtimeConfig(system)), /"CAP_SYS_BOOT".*"kexec_file_load","kexec_load"/)
  t.notMatch(JSON.stringify(runtimeConfig({ ...system, seccomp: null })), /SYS_BOOT/)
})

t.test('the tmpfs mounts for systemd do not hide a volume', async t => {
  const binds = [{ source: '/volume', path: '/run/uploads', readOnly: false }]
  const config = runtimeConfig({ ...input, binds, systemdGroup: '/group' })
  t.match(config.mounts.map(({ destination }) => destination).join(' '), /^\/run .* \/run\/uploads \/proc /)
})

t.test('users are found by the files of the image', async t => {
  const passwd = 'root:x:0:0::/root:/bin/sh\nwww:x:33:34::/:/bin/sh\n1000:x:7:8::/:/bin/sh\n'
  const group = 'www:x:34:\nlog:x:4:www,root\n'
  const ids = (user: string) => findIds(user, passwd, group)
  t.same(ids(''), { uid: 0, gid: 0, additionalGids: [4] })
  t.same(ids('www'), { uid: 33, gid: 34, additionalGids: [4] })
  t.same(ids('www:log'), { uid: 33, gid: 4, additionalGids: [] })
  t.same(ids('500:600'), { uid: 500, gid: 600, additionalGids: [] })
  t.throws(() => ids('nobody'), { message: 'the image has no user "nobody"' })
  t.throws(() => ids('4294967295'), { message: /no user/ })
})

t.test('any name of a guest becomes a valid host name', async t => {
  t.equal(networkFiles('a\n6.6.6.6 bank', [])['hostname'], 'a-6-6-6-6-bank\n')
  t.equal(networkFiles('***', [])['hostname'], 'container\n')
  const link = { address: '10.0.0.2', gateway: '10.0.0.1', nameServers: ['10.0.0.1'] }
  t.equal(networkFiles('web', [link])['resolv.conf'], 'nameserver 10.0.0.1\n')
  t.match(networkFiles('web', [link], { runtime: { gatewayHosts: ['node'] } }).hosts, '\n10.0.0.1\tnode\n')
})
