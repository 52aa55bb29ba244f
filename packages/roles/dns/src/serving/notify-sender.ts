/** Sends NOTIFY to secondaries when a zone changes, and retries until they acknowledge it. Source: RFC 1996. */
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { isIPv6 } from 'node:net'
import { parseHostPort } from '@hivemind/role'
import { type Key, Signer } from '../tsig.ts'
import { FLAG, HEADER_BYTES, OPCODE, TYPE } from '../wire/constants.ts'
import { Packet } from '../wire/response-writer.ts'
import type { Zone } from '../zone/zone.ts'

/** How long to wait for an acknowledgement after each try. */
const RETRY_DELAYS_MS = [500, 1_000, 2_000, 4_000, 8_000] as const

/** Encode a NOTIFY message; it includes the new SOA as a hint. */
export function encodeNotify(zone: Zone, id: number, key: Key | null, seconds: number): Buffer {
  const question = Buffer.concat([Buffer.from(zone.apex, 'latin1'), Buffer.from([0, TYPE.SOA, 0, 1])])
  const packet = new Packet(1_232, question)
  packet.add(1, zone.soa, 0)
  const bytes = packet.finish(id, (OPCODE.notify << 11) | FLAG.authoritative)
  return key === null ? bytes : new Signer(key, null).sign(bytes, seconds)
}

export interface NotifyOptions {
  readonly targets: readonly string[]
  readonly key: Key | null
  readonly log: (message: string, fields: Readonly<Record<string, unknown>>) => void
}

export class NotifySender {
  readonly #options: NotifyOptions
  /** The newest version of each zone, by target and zone, until the target acknowledges it. */
  readonly #pending = new Map<string, Zone>()
  readonly #abort = new AbortController()

  constructor(options: NotifyOptions) {
    this.#options = options
  }

  /** Notify all targets. If a zone changes again before a target answers, only the newest version follows. */
  notify(zone: Zone): void {
    for (const target of this.#options.targets) {
      const key = `${target} ${zone.key}`
      const isPending = this.#pending.has(key)
      this.#pending.set(key, zone)
      if (!isPending) void this.#notifyTarget(key, target)
    }
  }

  close(): void {
    this.#abort.abort()
  }

  async #notifyTarget(key: string, target: string): Promise<void> {
    const { signal } = this.#abort
    for (let sentSerial: number | undefined; ;) {
      const zone = this.#pending.get(key)
      if (zone === undefined || zone.serial === sentSerial || signal.aborted) break
      sentSerial = zone.serial // A zone changes in place, so only its serial tells versions apart.
      const acknowledged = await this.#sendNotify(target, zone, signal)
      if (!acknowledged && !signal.aborted)
        this.#options.log('a secondary does not acknowledge NOTIFY', { secondary: target })
    }
    this.#pending.delete(key)
  }

  /** @returns whether the target acknowledged it */
  #sendNotify(target: string, zone: Zone, signal: AbortSignal): Promise<boolean> {
    const { host, port } = parseHostPort(target)
    const id = randomInt(0x10000)
    const packet = encodeNotify(zone, id, this.#options.key, Math.floor(Date.now() / 1_000))
    const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
    return new Promise(resolve => {
      let timer: NodeJS.Timeout | undefined
      let over = false
      const end = (acknowledged: boolean): void => {
        if (over) return
        over = true
        clearTimeout(timer)
        signal.removeEventListener('abort', stop)
        socket.close()
        resolve(acknowledged)
      }
      const stop = (): void => end(false)
      const send = (nth: number): void => {
        const wait = RETRY_DELAYS_MS[nth]
        if (wait === undefined) return end(false)
        socket.send(packet, port, host, () => {}) // Errors lead to a retry.
        timer = setTimeout(send, wait, nth + 1)
      }
      socket.on('error', () => {})
      socket.on('message', answer => {
        const answers =
          answer.length >= HEADER_BYTES &&
          answer.readUInt16BE(0) === id &&
          (answer.readUInt16BE(2) & FLAG.response) !== 0
        if (answers) end(true)
      })
      signal.addEventListener('abort', stop, { once: true })
      send(0)
    })
  }
}
