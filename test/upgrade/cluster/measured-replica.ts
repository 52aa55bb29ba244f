/**
 * A replica without a limit, whose peak of memory only the old release has seen. That peak stops counting when the
 * upgrade is finished. Its volume can grow, and must keep its size.
 *
 * Load it only after `requireRelease`, like `upgrade-steps.ts`.
 */
import type { Test } from 'tap'
import { until } from '../../rig/until.ts'
import { applyText, request, type } from './protected-application.ts'
import { addClient, site } from './upgrade-steps.ts'

const PEAK_MIB = 48

/** `dd` holds its buffer until `/free` exists. Then the service writes a page that differs after each start. */
export const MEASURED = `name: cache
services:
  web:
    image: box
    stop_signal: SIGKILL
    x-hivemind: { route: cache.test, port: 80 }
    volumes: ["data:/data"]
    command:
      - /bin/busybox
      - sh
      - -c
      - |
        echo full > /index.html
        /bin/busybox httpd -f -h / &
        /bin/busybox dd if=/dev/zero bs=${PEAK_MIB}M count=1 | until [ -e /free ]; do /bin/busybox sleep 1; done
        read id < /proc/sys/kernel/random/uuid
        echo $$id > /index.html
        wait
volumes:
  data: {}
`

/** No other replica of the cluster lacks a limit, so the hypervisors report only this one. */
async function settledMiB(): Promise<number> {
  const facts = await type('new', 'role facts hypervisor -o json')
  return /"isSettled": ?true/.test(facts) ? Number(/"peakMiB": ?(\d+)/.exec(facts)?.[1]) : Number.NaN
}

export async function measureReplica(t: Test): Promise<void> {
  t.hasStrict(await applyText('old', 'cache', MEASURED), { outcome: 'serving' })
  await until('the peak of the replica', async () => (await settledMiB()) >= PEAK_MIB, 120_000)
  await site.a.run('hive:app exec cache web -- /bin/busybox touch /free')
  const page = await until(
    'the end of its peak',
    async () => /^200 [\w-]{36}\n$/.exec(await request('cache.test'))?.[0]
  )
  await addClient('the measured replica', async () => await request('cache.test'), new RegExp(`^${page}$`))
}

export async function findPresentUse(t: Test): Promise<void> {
  await t.resolves(until('the present use of the replica', async () => (await settledMiB()) < PEAK_MIB, 120_000))
}
