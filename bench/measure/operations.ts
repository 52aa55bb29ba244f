/** Clients that send operations to a member: ours through the public API, etcd's through `grpc.ts`. */
import { join } from 'node:path'
import { type Client, connect } from '@hivemind/api'
import { parseHostPort } from '@hivemind/base'
import { Grpc } from './grpc.ts'
import { HttpClient, postRequest } from './http-client.ts'
import type { Load } from './loads.ts'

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

export interface OperationClient {
  readonly start: StartOperation
  close(): void
}

type Shape = Pick<Load, 'protocol' | 'batch'>
const SINGLE: Shape = { protocol: 'native', batch: 1 }

/** An object of 256 bytes in JSON, which etcd gets as its value. */
const PAYLOAD = {
  user: 'u-20481',
  node: 'proxy-3',
  bytes: 5_015_465,
  seconds: 3_600,
  tags: ['ssh', 'eu-west'],
  client: { address: '192.0.2.17', port: 51_234 },
  note: 'x'.repeat(108)
}
const EVENT = { type: 'bench.write', payload: PAYLOAD }
const VALUE = Buffer.from(JSON.stringify(PAYLOAD))
/** Number of keys or entries that operations use in turn. */
const KEYS = 1_000

/** Write values for read operations. @returns index of the first entry; 1 for etcd, which reads by key */
export async function writeValues(member: MemberAddress): Promise<number> {
  if (member.product === 'hivemind') return await writeEntries(member.address)
  await writeMany(member, KEYS)
  return 1
}

/** Write entries, a thousand at a time. @throws {Error} when a write fails */
export async function writeMany(member: MemberAddress, count: number): Promise<void> {
  const { start, close } = await createClient(member, 'write')
  let left = count
  const worker = async (): Promise<void> => {
    while (left-- > 0) if (!(await new Promise<boolean>(start))) throw new Error('a write failed')
  }
  await Promise.all(Array.from({ length: 1_000 }, worker))
  close()
}

async function writeEntries(address: string): Promise<number> {
  const client = connect({ addr: `unix://${address}` })
  const all = await Promise.all(Array.from({ length: KEYS }, () => client.log.append(EVENT)))
  client.close()
  return Math.min(...all.map(({ index }) => index))
}

/** @param first - index of the first entry to read, from `writeValues` */
export async function createClient(
  member: MemberAddress,
  type: OperationType,
  { protocol, batch }: Shape = SINGLE,
  first = 1
): Promise<OperationClient> {
  const { product, address, checkout } = member
  if (type !== 'write' && (protocol === 'http' || batch > 1)) throw new Error('only writes have that load')
  if (protocol === 'http') return httpWriter(member)
  if (product === 'etcd') return etcdClient(address, type, batch)
  const api: { readonly connect: typeof connect } =
    checkout === undefined ? { connect } : await import(join(checkout, 'node_modules/@hivemind/api/src/index.ts'))
  const client = api.connect({ addr: `unix://${address}` })
  const run = hivemindOperation(client, type, batch, first)
  return {
    start: done => {
      run().then(
        () => done(true),
        () => done(false)
      )
    },
    close: () => client.close()
  }
}

function hivemindOperation(client: Client, type: OperationType, batch: number, first: number): () => Promise<unknown> {
  const consistency = type === 'read' ? 'linearizable' : 'stale'
  let count = 0
  if (type !== 'write') return () => client.log.show(first + (count++ % KEYS), { consistency })
  if (batch === 1) return () => client.log.append(EVENT)
  const body = { events: new Array<typeof EVENT>(batch).fill(EVENT) }
  return async () => {
    const { items } = await client.call('log-append', { body })
    if (items.some(result => result.type !== 'appended')) throw new Error('an event was refused')
  }
}

const keyOf = (number: number): Buffer => Buffer.from(`bench/${number % KEYS}`)

/** Each client begins at another key. */
let etcdCalls = 0

function etcdClient(address: string, type: OperationType, batch: number): OperationClient {
  const { host, port } = parseHostPort(address)
  const grpc = new Grpc(host, port)
  const messages = Array.from({ length: KEYS / batch }, (_, at) => {
    if (type !== 'write') return rangeRequest(keyOf(at), type === 'stale-read')
    const puts = Array.from({ length: batch }, (_, nth) => putRequest(keyOf(at * batch + nth), VALUE))
    return batch === 1 ? Buffer.concat(puts) : transactionRequest(puts)
  })
  const path = `/etcdserverpb.KV/${type !== 'write' ? 'Range' : batch === 1 ? 'Put' : 'Txn'}`
  return {
    start(done) {
      const message = messages[etcdCalls++ % messages.length] as Buffer
      grpc.call(path, message, answer => done(answer !== null && (type === 'write' || answer.includes(VALUE))))
    },
    close: () => grpc.close()
  }
}

function httpWriter({ product, address }: MemberAddress): OperationClient {
  const isOurs = product === 'hivemind'
  const client = new HttpClient(isOurs ? { path: address } : parseHostPort(address))
  const request = isOurs
    ? postRequest('/v1/log', { events: [EVENT] })
    : postRequest('/v3/kv/put', { key: keyOf(etcdCalls++).toString('base64'), value: VALUE.toString('base64') })
  const acknowledgement = isOurs ? '"appended"' : '"revision"'
  return {
    start: done => client.send(request, body => done(body?.includes(acknowledgement) === true)),
    close: () => client.close()
  }
}

/** TxnRequest: its operations 2, each a RequestOp with its PutRequest 2. */
const transactionRequest = (puts: readonly Buffer[]): Buffer => Buffer.concat(puts.map(put => field(2, field(2, put))))

/** PutRequest: key 1, value 2. */
export const putRequest = (key: Buffer, value: Buffer): Buffer => Buffer.concat([field(1, key), field(2, value)])

/** RangeRequest: key 1, serializable 7. */
const rangeRequest = (key: Buffer, serializable: boolean): Buffer =>
  Buffer.concat([field(1, key), Buffer.from(serializable ? [0x38, 1] : [])])

/** A protobuf field of less than 16,384 bytes. */
export function field(number: number, bytes: Buffer): Buffer {
  const length = bytes.length < 128 ? [bytes.length] : [(bytes.length & 0x7f) | 0x80, bytes.length >> 7]
  return Buffer.concat([Buffer.from([(number << 3) | 2, ...length]), bytes])
}
