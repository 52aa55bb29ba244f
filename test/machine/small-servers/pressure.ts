/** What `test/memory/pressure.test.ts` shows on its host's kernel, here under version 2 of control groups. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildImage } from '../../rig/fixtures/images/debian-images.ts'
import { IDLE_SESSION, LEAK, RUSH, settledMiBIn, tenants } from '../../rig/fixtures/tenants.ts'
import { holding } from '../../rig/steps/small-server.ts'
import { until } from '../../rig/until.ts'
import { exec, type } from '../application/shop.ts'
import { type Machine, PATIENCE_MS } from '../harness/machine.ts'
import type { Part } from '../harness/scenario.ts'

const MIB = 2 ** 20
const DATABASE_MIB = 160
const VISITS = '/run/visits'

/** It runs on the machine, whose clock may be slower than ours. Each line has a status and the seconds of a visit. */
const VISITOR = `while :; do
  curl --silent --max-time 60 --output /dev/null --write-out '%{http_code} %{time_total}\\n' \\
    -HHost:site.test http://127.0.0.1/cgi-bin/page >> ${VISITS}
  sleep 0.2
done`

const inBackground = async (machine: Machine, app: string, script: string): Promise<string> =>
  await exec(machine, `(${script}) > /dev/null 2>&1 &`, app)

async function harmTo(machine: Machine, app: string): Promise<number> {
  const { replicas }: { replicas: Array<{ restarts: number; memoryKills: number }> } = JSON.parse(
    await type(machine, `app show ${app} -o json`)
  ).item
  return replicas.reduce((sum, { restarts, memoryKills }) => sum + restarts + memoryKills, 0)
}

async function assertUnharmed(machine: Machine, ...apps: readonly string[]): Promise<void> {
  for (const app of apps) assert.equal(await harmTo(machine, app), 0, `kills and restarts of ${app}`)
}

const causeWith = async (machine: Machine, pattern: RegExp): Promise<string> =>
  await until(
    `${pattern}`,
    async () => {
      const { items }: { items: Array<{ cause: string }> } = JSON.parse(
        (await machine.tryHivemind('problems', '-o', 'json')).stdout
      )
      return items.find(({ cause }) => pattern.test(cause))?.cause
    },
    PATIENCE_MS
  )

export const deployTenants: Part = async machine => {
  assert.equal(await machine.run('stat --file-system --format=%T /sys/fs/cgroup'), 'cgroup2fs')
  buildImage('postgres', join(machine.folder, 'postgres.tar'))
  await type(machine, 'image import postgres postgres.tar')
  for (const [name, project] of Object.entries(tenants(DATABASE_MIB, 'tiny'))) {
    writeFileSync(join(machine.folder, `${name}.yaml`), JSON.stringify({ name, ...project }))
    await type(machine, `apply -f ${name}.yaml --yes --wait 15m`)
  }
  await exec(machine, IDLE_SESSION, 'postgres', 'db')
  await machine.run('cat > /run/visitor; systemd-run bash /run/visitor', VISITOR)
}

export const readLargeFiles: Part = async machine => {
  await exec(machine, 'dd if=/dev/zero of=/large bs=1M count=90 conv=fsync', 'leak')
  const usedMiB = await until(
    'the replicas to settle',
    async () => settledMiBIn(await type(machine, 'role facts hypervisor -o json')),
    PATIENCE_MS
  )
  const {
    items: [{ memoryMiB }]
  } = JSON.parse(await type(machine, 'vm nodes -o json'))
  await inBackground(machine, 'leak', holding(Math.round(0.92 * memoryMiB) - usedMiB))
  assert.match(await causeWith(machine, /leak\/web has grown/), /largest: postgres\/db [\d.]+ MiB, leak\/web/)
  // A busy machine's clock is too slow for the heartbeats of one long `exec`.
  const reading = 'end=$(($(date +%s) + 15)); while [ $(date +%s) -lt $end ]; do cat /large; done; touch /read'
  await inBackground(machine, 'leak', reading)
  await until('the end of the reading', async () => (await exec(machine, 'ls /read || :', 'leak')) !== '', PATIENCE_MS)
  await assertUnharmed(machine, 'leak', 'site', 'postgres')
}

const killsByNode = async (machine: Machine): Promise<number> =>
  (await type(machine, 'role logs hypervisor')).split('stalled for lack of memory').length - 1

/** The application takes memory until it is killed, while the log takes entries. */
const exhaust =
  (app: string, script: string): Part =>
  async machine => {
    await machine.run(`: > ${VISITS}`)
    const before = await harmTo(machine, app)
    const earlierKills = await killsByNode(machine)
    await inBackground(machine, app, script)
    const failures: unknown[] = []
    let writes = 0
    await until(
      `the kill of ${app}`,
      async () => {
        await type(machine, `node tag a ${app}=${++writes}`).catch(error => {
          failures.push(error)
        })
        return (await harmTo(machine, app)) > before
      },
      PATIENCE_MS
    )
    assert.deepEqual(failures, [])
    await causeWith(machine, new RegExp(`web of ${app} was killed .* likely cause is ${app}/web`))

    const visits = (await machine.run(`cat ${VISITS}`)).split('\n').map(line => line.split(' ').map(Number))
    const outageSeconds = visits.reduce(
      (sum, [status, seconds = 0]) => (status === 200 && seconds <= 5 ? sum : sum + seconds + 0.2),
      0
    )
    const killer = (await killsByNode(machine)) > earlierKills ? 'node' : 'kernel'
    console.log(`# the ${killer} has killed it; in ${visits.length} visits the site was out for ${outageSeconds} s`)
    assert.equal(visits.at(-1)?.[0], 200)
    assert.ok(outageSeconds <= 20)
    await assertUnharmed(machine, 'site', 'postgres')
  }

export const leak = exhaust('leak', LEAK)
export const rush = exhaust('rush', RUSH)

const GROUP = '/sys/fs/cgroup/hivemind/shared-*'
/** It has to fill the swap too. */
const FAST_LEAK = 'while sleep 1; do head -c 4000000 /dev/zero; done | tail'

/** @param share - of the cap, which the group may swap */
const leakWithSwap =
  (setup: string, share: number): Part =>
  async (machine, given) => {
    const bytesIn = async (file: string): Promise<number> => Number(await machine.run(`cat ${GROUP}/${file}`))
    await machine.run(`swapoff --all && ${setup}`)
    const limit = Math.ceil((share * (await bytesIn('memory.max'))) / MIB) * MIB
    await until('the limit of swap', async () => (await bytesIn('memory.swap.max')) === limit, PATIENCE_MS)
    const hits = async (): Promise<number> =>
      Number(/^max (\d+)/m.exec(await machine.run(`cat ${GROUP}/memory.swap.events`))?.[1])
    const earlierHits = await hits()
    await exhaust('leak', FAST_LEAK)(machine, given)
    console.log(`# the limit of ${limit / MIB} MiB of swap was reached ${(await hits()) - earlierHits} times`)
    assert.ok((await bytesIn('memory.swap.current')) > 0, 'something was swapped')
    assert.equal(await bytesIn('memory.swap.max'), limit)

    const { items }: { items: Array<{ name: string }> } = JSON.parse(await type(machine, 'vm list -o json'))
    const database = items.find(({ name }) => name.startsWith('postgres.db'))?.name
    const reportedMiB: number = JSON.parse(await type(machine, `vm show ${database} -o json`)).item.usage.memoryMiB
    assert.ok(reportedMiB >= DATABASE_MIB, `PostgreSQL is reported with ${reportedMiB} MiB`)
  }

export const swapFile = leakWithSwap(
  'fallocate --length 1G /swap && chmod 600 /swap && mkswap /swap && swapon /swap',
  1
)
export const zram = leakWithSwap(
  'modprobe zram && echo 1G > /sys/block/zram0/disksize && mkswap /dev/zram0 && swapon /dev/zram0',
  1 / 4
)
