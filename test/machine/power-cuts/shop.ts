/** An application that syncs each order to its volume before it answers, with its admin and its clients. */
import assert from 'node:assert/strict'
import { hash, randomBytes, randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@hivemind/api'
import { dockerArchive } from '../../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { expectOk, until } from '../../rig/index.ts'
import { ADDRESS } from '../harness/images.ts'
import { type Machine, PATIENCE_MS } from '../harness/machine.ts'
import { Ledger } from './ledger.ts'

const WRITE_EVERY_MS = 2_000
const LAYER_BYTES = 2 ** 22
const EVENT = 'test.order'

const ORPHANS = `cd /var/lib/hivemind/roles/hypervisor
for disk in disks/shared-disks/*.ext4; do
  [ -n "$(find guests -maxdepth 2 -lname "*/$disk")" ] || [ ! -e "$disk" ] || echo "$disk"
done`

const PAGES = {
  // Each order begins its own line, because the one before may have been cut off.
  order: 'printf "\\n%s\\n" $QUERY_STRING >> /data/orders && sync /data/orders /data && echo synced',
  orders: 'cat /data/orders',
  release: 'cd / && md5sum -cs layer.md5 && echo $RELEASE'
}

const composeFile = (image: string, release: number): string => `name: shop
services:
  web:
    image: ${image}
    environment: { RELEASE: "${release}" }
    stop_grace_period: 1s
    storage_opt: { size: 64M }
    volumes: ["data:/data"]
    x-hivemind: { route: shop.test, port: 80, test: GET /cgi-bin/release }
  worker: # Its replicas share a disk, which each release joins and leaves.
    image: ${image}
    environment: { RELEASE: "${release}" }
    stop_grace_period: 1s
    network_mode: none
volumes:
  data: { x-hivemind: { size: 64M, backup: daily } }
`

/** Each image has a layer of its own, which the page `release` checks. */
function newImage(): Buffer {
  const file = (name: string, text: string | Buffer) => ({ type: 'file', name, text }) as const
  const pages = Object.entries(PAGES).map(([name, script]) =>
    file(`www/cgi-bin/${name}`, `#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'\n${script}\n`)
  )
  const layer = randomBytes(LAYER_BYTES)
  return dockerArchive({ Cmd: ['/bin/sh', '-c', 'httpd -f -h /www'] }, [
    [file('bin/sh', readFileSync('/bin/busybox')), ...pages],
    [file('layer', layer), file('layer.md5', `${hash('md5', layer)}  layer\n`)]
  ])
}

export class Shop {
  readonly ledger: Ledger
  readonly #machine: Machine

  constructor(machine: Machine) {
    this.#machine = machine
    this.ledger = new Ledger(machine.folder)
  }

  async importImage(): Promise<void> {
    const name = `shop-${Date.now()}`
    writeFileSync(join(this.#machine.folder, 'image.tar'), newImage())
    await this.#machine.hivemind('image', 'import', name, 'image.tar')
    this.ledger.add('image', name)
  }

  async images(): Promise<string[]> {
    return (await this.#machine.hivemind('image', 'list')).match(/^shop-\d+/gm) ?? []
  }

  async apply(image: string): Promise<void> {
    const release = Date.now()
    writeFileSync(join(this.#machine.folder, 'compose.yaml'), composeFile(image, release))
    await this.#machine.hivemind('apply', '--yes')
    this.ledger.add('release', release)
  }

  /** The ledger gets the machine's time from before, since a later backup may replace this one. */
  async backUp(): Promise<void> {
    const beforeMs = await this.#machine.run('date +%s%3N')
    await this.#machine.hivemind('app', 'backup', 'shop')
    this.ledger.add('backup', beforeMs)
  }

  /** Write to the cluster and to the volume until the machine is off. @returns once both have taken a write */
  async startClients(): Promise<{ readonly ended: Promise<unknown> }> {
    const client = connect({ dataDirectory: this.#machine.folder })
    const append = async (id = randomUUID()): Promise<void> => {
      await client.log.append({ type: EVENT, payload: id }, { deadlineMs: 5_000 })
      this.ledger.add('event', id)
    }
    const order = async (id = randomUUID()): Promise<void> => {
      assert.equal(await this.#get(`order?${id}`), 'synced')
      this.ledger.add('order', id)
    }
    const repeat = async (write: () => Promise<void>): Promise<void> => {
      for (; this.#machine.isOn; await delay(WRITE_EVERY_MS)) await write().catch(() => {})
    }
    await Promise.all([append(), order()])
    return { ended: Promise.all([append, order].map(repeat)).finally(() => client.close()) }
  }

  /** Wait until all works again. This only reads, so whatever returns does so without a person. */
  async awaitReturn(): Promise<void> {
    await until(
      'a healthy cluster whose shop serves',
      async () => {
        assert.match(await this.#get('release'), /^\d+$/)
        assert.match(await this.#machine.hivemind('app', 'list'), /\bsettled\b/)
        assert.match(await this.#machine.hivemind('status'), /\bHEALTHY/)
        return true
      },
      PATIENCE_MS
    )
  }

  async expectNothingLost(): Promise<void> {
    const { ledger } = this
    const lost = {
      events: ledger.missing('event', (await this.#machine.hivemind('log', 'export')).split('"')),
      orders: ledger.missing('order', (await this.#get('orders')).split('\n')),
      images: ledger.missing('image', await this.images())
    }
    assert.deepEqual(lost, { events: [], orders: [], images: [] })
    assert.ok(Number(await this.#get('release')) >= ledger.newest('release'), 'an older release serves')
    assert.equal(await this.#machine.run(ORPHANS), '', 'a shared disk has no replica')
    if (ledger.newest('backup') === 0) return
    const backups = await this.#machine.hivemind('backup', 'list', 'shop')
    const [, time = ''] = /^app\/shop +(\S+).*shop_data/m.exec(backups) ?? []
    assert.ok(Date.parse(time) >= ledger.newest('backup'), `the last backup is missing:\n${backups}`)
  }

  async #get(page: string): Promise<string> {
    const words = ['curl', '-fsS', '--max-time', '60', '-H', 'Host: shop.test', `http://${ADDRESS}/cgi-bin/${page}`]
    return expectOk(await this.#machine.outside(words)).stdout.trim()
  }
}
