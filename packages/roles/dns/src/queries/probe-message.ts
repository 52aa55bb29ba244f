/**
 * The message with which the server checks that it answers. It is shorter than any valid query, and is neither counted
 * nor limited. The answer is no longer than the message, so it cannot amplify an attack.
 */

/** A header with the opcode STATUS and no records, and a word. */
const message = (flags: number, word: string): Buffer =>
  Buffer.concat([Buffer.from([0, 0, flags]), Buffer.alloc(9), Buffer.from(word)])

export const PROBE = message(0x10, 'hive')
/** No other name server gives this answer. */
export const PROBE_ANSWER = message(0x90, 'mind')

export const isProbe = (bytes: Buffer, at: number, length: number): boolean =>
  length === PROBE.length && PROBE.compare(bytes, at, at + length) === 0
