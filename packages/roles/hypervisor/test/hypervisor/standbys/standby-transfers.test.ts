/** Standbys follow their volumes between two hypervisors and become volumes, also when either of them is killed. */

import { randomUUID } from 'node:crypto'
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { run } from '@hivemind/system'
import t from 'tap'
import { FileClient } from '../../../src/hypervisor/transfer/file-client.ts'
import { deriveKey } from '../../../src/hypervisor/transfer/protocol.ts'
import { requestPath, type StandbyRequest, ticketHash } from '../../../src/hypervisor/transfer/standby-protocol.ts'
import { hashFacts } from '../../../src/hypervisor/view.ts'
import { protectionProblem } from '../../../src/hypervisor/volumes/btrfs.ts'
import { fileSystemProblem } from '../../../src/hypervisor/volumes/file-system.ts'
import { deviceOf } from '../../../src/hypervisor/volumes/mounts.ts'
import { holdMount } from '../../../src/hypervisor/volumes/protected/held-mounts.ts'
import { readStandby } from '../../../src/hypervisor/volumes/standby-record.ts'
import { volumeDefinition } from '../../../src/shared/volume.ts'
import { until } from '../../support/container-node.ts'
import { HOST, inVolume } from '../../support/moving-node.ts'
import { describeFiles, FILES, shell } from '../../support/odd-files.ts'
import { StandbyCluster } from './standby-cluster.ts'

const skip = fileSystemProblem() ?? (await protectionProblem())
if (skip !== null) {
  t.pass('', { skip })
  process.exit()
}

const cluster = new StandbyCluster()
t.teardown(async () => await cluster.stop())
for (const node of ['A', 'B']) cluster.start(node)

const handOver = async (...standbys: readonly string[]): Promise<boolean> =>
  await until(cluster.orderHandover(...standbys))
const awaitNoParents = async (files: string): Promise<void> => {
  await until(() => parentsAt(files) === 0)
}
const parentsAt = (files: string): number => shell('btrfs subvolume list .', files).match(/parent\./g)?.length ?? 0
const write = async (files: string, mebibytes: number): Promise<unknown> =>
  await run('dd', ['if=/dev/zero', `of=${files}/table`, 'bs=1M', `count=${mebibytes}`, 'conv=notrunc,fsync'])
/** After how many programs a node is killed: a sample, or each number up to `most`. */
const crashes = (sample: readonly number[], most: number): readonly number[] =>
  process.env['SWEEP'] === 'all' ? Array.from({ length: most }, (_, at) => at + 1) : sample

const inFiles = async <Result>(id: string, work: (files: string) => Result | Promise<Result>): Promise<Result> =>
  await inVolume(cluster.placeOf(id), async root => await work(join(root, 'data')))

/** A new volume on A, which stays mounted as if its service ran. */
async function withVolume(id: string, sizeMiB: number, work: (files: string) => Promise<void>): Promise<void> {
  cluster.put(id, volumeDefinition(sizeMiB), 'A')
  await until(() => cluster.factOf(id).install === 1)
  await inFiles(id, work)
}

function follow(standby: string, id: string, node: string, group = [id]): void {
  cluster.put(
    standby,
    { ...volumeDefinition(cluster.factOf(id).sizeMiB ?? 16), follows: { id, install: 1, group } },
    node
  )
}

const isVolume = (id: string): boolean => cluster.factOf(id).install === 1 && cluster.factOf(id).received === undefined

async function promote(id: string): Promise<void> {
  cluster.put(id, { follows: undefined })
  await until(() => isVolume(id))
}

/** Asks A as the node C would for one standby. */
async function askAsC(
  step: StandbyRequest['step'],
  transfer: string,
  asked: StandbyRequest['standbys'][number],
  ticket = 'of C'
): Promise<Readable> {
  cluster.publish('C', hashFacts('tickets', [ticketHash('of C', 'A'), ticketHash('shown to B', 'B')]))
  const key = deriveKey(Buffer.from('secret'), 'files')
  const client = new FileClient({ host: HOST, port: cluster.portOf('A') }, key, new AbortController().signal, 0)
  t.teardown(() => client.close())
  return await client.stream(requestPath({ step, transfer, standbys: [asked], ticket }))
}

async function beginSend(id: string, transfer: string, parent?: string): Promise<Readable> {
  await buffer(await askAsC('take', transfer, { id, parent }))
  return await askAsC('send', transfer, { id, parent })
}

t.test('a standby follows odd files, grows, becomes a volume, and gets a standby of its own', async t => {
  await withVolume('odd', 16, async files => {
    shell(`${FILES}; head -c 99999 /dev/urandom > one`, files)
    follow('second', 'odd', 'B')
    await until(() => cluster.factOf('second').install === 1)
    const { ino } = statSync(cluster.placeOf('second').file)
    const first = cluster.factOf('second').received?.at
    cluster.put('second', { ...volumeDefinition(64), standbySeconds: 5 })
    await until(() => cluster.factOf('second').received?.at !== first)
    shell('cp --reflink one two; echo more >> db/table; mv tmp shared; rm past', files)
    await handOver('second')
    t.equal(statSync(cluster.placeOf('second').file).ino, ino, 'the changes went into the same file')
    await promote('second')
    t.has(cluster.factOf('second'), { sizeMiB: 64, isProtected: true, problem: '' })
    await awaitNoParents(files)

    await inFiles('second', async promoted => {
      t.equal(describeFiles(promoted), describeFiles(files))
      t.match(shell('btrfs subvolume list .', promoted), /^.* path volume\n$/)
      follow('third', 'second', 'A')
      await handOver('third')
      shell('echo later >> db/table', promoted)
      await handOver('third')
      await promote('third')
      t.equal(await inFiles('third', describeFiles), describeFiles(promoted))
    })
  })
})

t.test(
  'only the node that the log names gets the data, and after a restart of the sender only the changes',
  async t => {
    await withVolume('asked', 16, async files => {
      await write(files, 4)
      follow('on-b', 'asked', 'B')
      follow('on-c', 'asked', 'C')
      const strangers = [
        ['on-b', 'of C'],
        ['asked', 'of C'],
        ['on-c', 'guessed'],
        ['on-c', 'shown to B']
      ] as const
      await Promise.all(
        strangers.map(
          async ([id, ticket]) => await t.rejects(askAsC('take', randomUUID(), { id }, ticket), /no such standby/)
        )
      )
      await t.rejects(askAsC('send', '/../volume', { id: 'on-c' }), /Invalid UUID/)
      const first = randomUUID()
      t.ok((await buffer(await beginSend('on-c', first))).length > 4e6)
      await cluster.kill('A')
      cluster.start('A')
      await until(() => cluster.portOf('A') > 0 && isVolume('asked'))
      await write(files, 1)
      t.ok((await buffer(await beginSend('on-c', randomUUID(), first))).length < 2e6)

      for (const id of ['on-b', 'on-c']) cluster.put(id, { installed: false })
      await until(() => cluster.factOf('on-b').install === 0 && cluster.factOf('on-b').state === 'stopped')
      await until(() => parentsAt(files) === 0 && readdirSync(cluster.placeOf('on-b').disks).length === 0)
    })
  }
)

t.test('a volume takes its space back from a standby that reads nothing, and while its agent is stopped', async t => {
  await withVolume('busy', 16, async files => {
    const expectSpace = async (): Promise<void> => {
      await write(files, 100)
      await awaitNoParents(files)
      await run('btrfs', ['subvolume', 'sync', files])
      await t.resolves(write(files, 100))
    }
    await write(files, 100)
    follow('slow', 'busy', 'C')
    const unread = await beginSend('slow', randomUUID())
    await expectSpace()
    await t.rejects(buffer(unread), { code: 'ECONNRESET' })

    follow('patient', 'busy', 'B')
    await handOver('patient')
    await cluster.kill('A')
    t.ok(parentsAt(files) > 0)
    await expectSpace()
    shell('rm table; echo new > row', files)
    const isReceived = cluster.orderHandover('patient')
    await until(() => Boolean(cluster.factOf('patient').problem))
    cluster.start('A')
    await until(isReceived)
    await promote('patient')
    t.same(await inFiles('patient', copy => readdirSync(copy)), ['row'], 'without a parent, it gets everything')
  })
})

t.test('a silent standby loses its parent when that makes the volume count as full', async t => {
  await withVolume('small', 16, async files => {
    await write(files, 10)
    follow('silent', 'small', 'C')
    await buffer(await beginSend('silent', randomUUID()))
    await write(files, 10)
    shell('sync -f .', files)
    t.equal(parentsAt(files), 1)
    cluster.put('small', { standbySeconds: 5 })
    await awaitNoParents(files)
  })
})

t.test('a copy that does not fit beside the last one goes into a new file', async t => {
  await withVolume('large', 200, async files => {
    await write(files, 130)
    cluster.put('tight', { follows: { id: 'large', install: 1, group: ['large'] } }, 'B')
    await handOver('tight')
    const { ino } = statSync(cluster.placeOf('tight').file)
    await write(files, 131)
    await handOver('tight')
    t.not(statSync(cluster.placeOf('tight').file).ino, ino)
    await promote('tight')
    t.equal(await inFiles('tight', copy => statSync(join(copy, 'table')).size), 131 * 2 ** 20)
    t.same(readdirSync(cluster.placeOf('tight').disks), ['volume.ext4'])
  })
})

const PAIR = ['left-copy', 'right-copy']

/** What a promotion would find in both standbys. No process works on them. */
async function roundsInPair(): Promise<readonly number[]> {
  return await Promise.all(
    PAIR.map(id => cluster.placeOf(id)).map(async place => {
      await until(() => deviceOf(place.file) === null)
      await using top = await holdMount(place)
      return Number(readFileSync(join(top.path, `copy.${readStandby(place)?.transfer}`, 'data/round'), 'utf8'))
    })
  )
}

t.test('the standbys of a group have one complete moment, whenever either node is killed', async t => {
  await withVolume(
    'left',
    16,
    async left =>
      await withVolume('right', 16, async right => {
        let round = 0
        const advance = (): void => {
          round++
          for (const files of [left, right]) writeFileSync(join(files, 'round'), String(round))
        }
        advance()
        for (const id of ['left', 'right']) follow(`${id}-copy`, id, 'B', ['left', 'right'])
        for (const [node, sample] of [
          ['A', [16]],
          ['B', [7, 9]]
        ] as const) {
          for (const programs of crashes(sample, 20)) {
            await handOver(...PAIR)
            await until(() => PAIR.every(id => deviceOf(cluster.placeOf(id).file) === null))
            cluster.order(node, { programs })
            while (cluster.runs(node)) {
              advance()
              const isReceived = cluster.orderHandover(...PAIR)
              await until(() => isReceived() || !cluster.runs(node))
            }
            await cluster.kill('B')
            const [one = 0, other] = await roundsInPair()
            t.ok(one === other && one >= round - 1, `${node} at program ${programs}: ${one} and ${other} of ${round}`)
            for (const killed of new Set([node, 'B'])) cluster.start(killed)
          }
        }
        await handOver(...PAIR)
        t.equal(cluster.factOf('left-copy').received?.at, cluster.factOf('right-copy').received?.at)

        const promoted = String(round)
        await until(() => PAIR.every(id => deviceOf(cluster.placeOf(id).file) === null))
        for (const [id, programs] of [
          ['left-copy', 2],
          ['right-copy', 3]
        ] as const) {
          cluster.order('B', { programs })
          cluster.put(id, { follows: undefined })
          await until(() => !cluster.runs('B'))
          advance()
          cluster.start('B')
          await until(() => isVolume(id))
          t.equal(await inFiles(id, files => readFileSync(join(files, 'round'), 'utf8')), promoted, `${id} is promoted`)
        }
      })
  )
})
