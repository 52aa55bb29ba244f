/**
 * Judges the cost of a password hash by its parameters, in the formats of crypt(5). nginx computes the hash for every
 * request, in a worker that all sites share. Pure.
 */

/**
 * A `costly` hash takes more than about a tenth of a second. It is refused if it is new, and works if it is stored. An
 * `excessive` one takes seconds, and is never computed.
 */
export type HashCost = 'acceptable' | 'costly' | 'excessive'

/** The highest value of a parameter in each class. */
interface Bounds {
  readonly acceptable: number
  readonly costly: number
}

const BCRYPT_COST: Bounds = { acceptable: 10, costly: 14 }
/** The longest password makes a round several times as slow. Stored hashes of passlib have up to 656,000 rounds. */
const SHA_CRYPT_ROUNDS: Bounds = { acceptable: 50_000, costly: 700_000 }
const YESCRYPT_MIB: Bounds = { acceptable: 32, costly: 256 }

/** Completes "expected ...". */
export const ACCEPTABLE_HASHES =
  `at most bcrypt cost ${BCRYPT_COST.acceptable}, ` +
  `${SHA_CRYPT_ROUNDS.acceptable} rounds of SHA-crypt, or ${YESCRYPT_MIB.acceptable} MiB of yescrypt`

/** The characters that are a whole number by themselves in the parameters of yescrypt, from 1 on. */
const YESCRYPT_DIGITS = './0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghij'
const YESCRYPT_BLOCK_BYTES = 128

/** @param hash - of a kind that `parseUsers` accepts; it is excessive if its parameters cannot be read */
export function hashCost(hash: string): HashCost {
  const [, kind = '', parameters = ''] = hash.split('$')
  if (kind.startsWith('2')) return classify(decimal(parameters), BCRYPT_COST)
  if (kind === 'y') return classify(yescryptMiB(parameters), YESCRYPT_MIB)
  if (['5', '6'].includes(kind) && parameters.startsWith('rounds='))
    return classify(decimal(parameters.slice('rounds='.length)), SHA_CRYPT_ROUNDS)
  // The other hashes have a fixed, small number of rounds.
  return 'acceptable'
}

function classify(value: number, { acceptable, costly }: Bounds): HashCost {
  if (value <= acceptable) return 'acceptable'
  return value <= costly ? 'costly' : 'excessive'
}

const decimal = (text: string): number => (/^\d+$/.test(text) ? Number(text) : Infinity)

/**
 * `mkpasswd` and `passwd` write three characters: the flavour, the logarithm of the number of blocks, and their size.
 * Further parameters can multiply the time without bound.
 */
function yescryptMiB(parameters: string): number {
  const numbers = [...parameters].map(digit => YESCRYPT_DIGITS.indexOf(digit) + 1)
  if (numbers.length !== 3 || numbers.includes(0)) return Infinity
  const [, blocksLog2 = 0, blockSize = 0] = numbers
  return (2 ** blocksLog2 * blockSize * YESCRYPT_BLOCK_BYTES) / 2 ** 20
}
