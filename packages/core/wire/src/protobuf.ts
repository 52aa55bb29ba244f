/**
 * Decodes untrusted protobuf with generated code. The reader limits the number of fields and the size of integers;
 * the generated code checks that text is UTF-8.
 */

import { HivemindError } from '@hivemind/base'
import protobuf from 'protobufjs/minimal.js'
import { BOUNDS } from './bounds.ts'
import { malformed, outOfRange, tooLarge } from './errors.ts'

export class StrictReader extends protobuf.Reader {
  #fieldsLeft: number = BOUNDS.fieldsMax
  override discardUnknown = true

  /** Count all fields, also unknown ones: a frame of empty fields would become millions of objects. */
  override tag(): number {
    if (--this.#fieldsLeft < 0) throw tooLarge('fields of one message', BOUNDS.fieldsMax + 1, BOUNDS.fieldsMax)
    return super.tag()
  }

  /** All our 64-bit fields hold safe integers. The return type is that of the base class. */
  override uint64(): ReturnType<protobuf.Reader['uint64']> {
    let value = 0
    let scale = 1
    for (let length = 0; length < 10; length++) {
      if (this.pos >= this.len) throw new RangeError('the message ends within a number')
      const byte = this.buf[this.pos++] as number
      value += (byte & 127) * scale
      if (byte < 128) {
        if (value > Number.MAX_SAFE_INTEGER) throw outOfRange('a number', value, `at most ${Number.MAX_SAFE_INTEGER}`)
        return value as unknown as ReturnType<protobuf.Reader['uint64']>
      }
      scale *= 128
    }
    throw new RangeError('a number has more than ten bytes')
  }
}

/** A message type in the generated code. */
export interface GeneratedType<Raw> {
  readonly decode: (reader: protobuf.Reader) => Raw
}

/**
 * Decode a message. Its fields still have to be checked (fields.ts).
 *
 * @param what - the name of the message in errors
 * @throws {HivemindError} HIVE_WIRE_TOO_LARGE, HIVE_WIRE_RANGE, HIVE_WIRE_MALFORMED
 */
export function decodeMessage<Raw>(what: string, type: GeneratedType<Raw>, bytes: Uint8Array, bytesMax: number): Raw {
  if (bytes.length > bytesMax) throw tooLarge(`bytes of ${what}`, bytes.length, bytesMax)
  try {
    // Not a Buffer, so that byte fields are plain Uint8Arrays.
    return type.decode(new StrictReader(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)))
  } catch (cause) {
    if (cause instanceof HivemindError) throw cause
    throw malformed(`${what} of ${bytes.length} bytes cannot be decoded: ${String(cause)}`, { cause })
  }
}

/**
 * The bytes that a generated `encode` produced.
 *
 * @throws {HivemindError} HIVE_WIRE_TOO_LARGE when a receiver would reject them
 */
export function encodedBytes(what: string, writer: protobuf.Writer, bytesMax: number): Uint8Array {
  const bytes = writer.finish()
  if (bytes.length > bytesMax) throw tooLarge(`bytes of ${what}`, bytes.length, bytesMax)
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}
