/**
 * Goal: when an agent is down, the first line of `doctor` there says why, and the other nodes lead to it.
 * Method: three voters, of which `b` has its data on an ext4 in a file. Each test ends its agent in another way.
 */
import { once } from 'node:events'
import { chmodSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { isAlive, Site, until } from '../rig/index.ts'

t.test('an agent that is down', { skip: imagesUnavailable('ext4') }, async t => {
  const site = new Site({ t, each: name => (name === 'b' ? { diskMiB: 400 } : {}) })
  t.teardown(() => site.stopProcesses())
  await site.voters(3)
  const b = site.b
  const firstLine = async (): Promise<string> => (await site.b.try('doctor')).stdout.split('\n')[0] ?? ''
  const absence = async () => (await site.a.problems('unreachable'))[0]

  await t.test('a read-only disk is named on its node, and on the others', async t => {
    site.b.disk.turnReadOnly()
    await site.a.run('config set members.failed never')
    await until('the end of b', async () => !isAlive(b.pid))
    t.match(await firstLine(), /failing +directory +the file system of \S+ is read-only/)
    const { steps } = await until('the problem', absence)
    t.strictSame(steps?.[0]?.command, ['hivemind', 'doctor'])
    const { stdout } = await site.a.try('problems')
    t.match(stdout.split('\n')[1], /voter b is unreachable, because its agent has ended: the disk failed: .*EROFS/)

    site.b.disk.restore()
    await site.b.run('agent start')
    site.b.adoptAgent()
    await until('the end of the problem', async () => (await absence()) === undefined)
    t.match(await firstLine(), /ok +directory/)
  })

  await t.test('a kill is named', async t => {
    await site.b.kill()
    t.match(await firstLine(), /failing +last end +the agent, pid \d+, was killed or has crashed/)
  })

  await t.test('a taken port is named while the agent waits for it', async t => {
    const squatter = createServer().listen(Number(b.address.split(':')[1]), '127.0.0.1')
    t.teardown(() => squatter.close())
    await once(squatter, 'listening')
    site.b.launch()
    t.match(await until('the port', async () => /failing.*HIVE_NET_LISTEN.*/.exec(await firstLine())?.[0]), b.address)
    squatter.close()
    await until('the start of b', () => b.client.status({ deadlineMs: 1_000 }))
  })

  await t.test('an orderly stop is named', async t => {
    await site.b.run('agent stop')
    t.match(await firstLine(), /failing +last end +the agent was stopped at \d{4}-/)
  })

  await t.test('what would keep it from starting comes before its last end', async t => {
    const free = site.b.disk.fill(0)
    t.match(await firstLine(), /failing +disk .*the disk is full/)
    free()
    chmodSync(join(b.dataDir, 'identity.key'), 0o644)
    t.match(await firstLine(), /failing +identity +identity.key has mode 644/)
    site.b.disk.cutPower()
    t.match(await firstLine(), /failing +directory +the disk of \S+ fails/)
  })
})
