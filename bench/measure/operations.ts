/** Clients that send single operations to a member: ours through the public API, etcd's through `grpc.ts`. */
import { join } from 'node:path'
import { type Client, connect } from '@hivemind/api'
import { parseHostPort } from '@hivemind/base'
import { Grpc } from './grpc.ts'

export type OperationType = 'write' | 'read' | 'stale-read'

export interface MemberAddress {
  readonly product: 'hivemind' | 'etcd'
  /** Path of a unix socket, or `host:port`. */
  readonly address: string
  /** Checkout of the earlier release that the member runs; its client is used too. */
  readonly checkout?: string
}

/** Start one operation. `done` is called once, with whether it succeeded. */
export type StartOperation = (done: (succeeded: boolean) => void) => void

export interface OperationClient { readonly start: StartOperation, close (): void }

const VALUE_BYTES = 256
/** Number of keys or entries that operations use in turn. */
const KEYS = 1_000

/** Write values for read operations. @returns index of the first entry; 1 for etcd, which reads by key */
export async function writeValues (member: MemberAddress): Promise<number> {
  if (member.product === 'hivemind') return await writeEntries(member.address)
  await writeMany(member, KEYS)
  return 1
}

/** Write entries, a thousand at a time. @throws {Error} when a write fails */
export async function writeMany (member: MemberAddress, count: number): Promise<void> {
  const { start, close } = await createClient(member, 'write')
  let left = count
  const worker = async (): Promise<void> => {
    while (left-- > 0) if (!await new Promise<boolean>(start)) throw new Error('a write failed')
  }
  await Promise.all(Array.from({ length: 1_000 }, worker))
  close()
}

async function writeEntries (address: string): Promise<number> {
  const client = connect({ addr: `unix://${address}` })
  const payload = 'x'.repeat(VALUE_BYTES - 2)
  const all = await Promise.all(Array.from({ length: KEYS }, () => client.log.append({ type: 'bench.write', payload })))
  client.close()
  return Math.min(...all.map(({ index }) => index))
}

/** @param first - index of the first entry to read, from `writeValues` */
export async function createClient (member: MemberAddress, type: OperationType, first = 1): Promise<OperationClient> {
  const { product, address, checkout } = member
  if (product === 'etcd') return etcdClient(address, type)
  const api: { readonly connect: typeof connect } =
    checkout === undefined ? { connect } : await import(join(checkout, 'node_modules/@hivemind/api/src/index.ts'))
  return hivemindClient(api.connect({ addr: `unix://${address}` }), type, first)
}

function hivemindClient (client: Client, type: OperationType, first: number): OperationClient {
  const payload = 'x'.repeat(VALUE_BYTES - 2) // JSON adds two quotes.
  const consistency = type === 'read' ? 'linearizable' : 'stale'
  let count = 0
  const run = (): Promise<unknown> => type === 'write'
    ? client.log.append({ type: 'bench.write', payload })
    : client.log.show(first + count++ % KEYS, { consistency })
  return { start: done => { run().then(() => done(true), () => done(false)) }, close: () => client.close() }
}

function etcdClient (address: string, type: OperationType): OperationClient {
  const { host, port } = parseHostPort(address)
  const grpc = new Grpc(host, port)
  const value = Buffer.alloc(VALUE_BYTES, 'x')
  const keys = Array.from({ length: KEYS }, (_, at) => Buffer.from(`bench/${at}`))
  const messages = keys.map(key => type === 'write' ? putRequest(key, value) : rangeRequest(key, type === 'stale-read'))
  const path = type === 'write' ? '/etcdserverpb.KV/Put' : '/etcdserverpb.KV/Range'
  let count = 0
  return {
    start (done) {
      const message = messages[count++ % KEYS] as Buffer
      grpc.call(path, message, answer => done(answer !== null && (type === 'write' || answer.includes(value))))
    },
    close: () => grpc.close()
  }
}

/** PutRequest: key 1, value 2. */
export const putRequest = (key: Buffer, value: Buffer): Buffer => Buffer.concat([field(1, key), field(2, value)])

/** RangeRequest: key 1, serializable 7. */
const rangeRequest = (key: Buffer, serializable: boolean): Buffer =>
  Buffer.concat([field(1, key), Buffer.from(serializable ? [0x38, 1] : [])])

/** A protobuf field of less than 16,384 bytes. */
export function field (number: number, bytes: Buffer): Buffer {
  const length = bytes.length < 128 ? [bytes.length] : [(bytes.length & 0x7f) | 0x80, bytes.length >> 7]
  return Buffer.concat([Buffer.from([number << 3 | 2, ...length]), bytes])
}
