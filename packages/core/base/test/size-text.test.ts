/** Sizes as text. */
import * as fc from 'fast-check'
import t from 'tap'
import { parseSize } from '../src/input/quantity.ts'
import { formatDecimalSize, formatExactSize, formatSize } from '../src/size-text.ts'

t.test('a size gets the largest unit that it fills', async t => {
  const sizes = [0, 999, 1_024, 88_300_000, -(2 ** 30), 2 ** 50]
  t.same(sizes.map(formatSize), ['0 B', '999 B', '1.0 KiB', '84.2 MiB', '-1.0 GiB', '1024.0 TiB'])
  t.same(sizes.map(formatDecimalSize), ['0B', '999B', '1.02KB', '88.3MB', '-1.07GB', '1130TB'])
  t.same([0, 1_001, 5e10, 2 ** 24].map(formatExactSize), ['0B', '1001B', '50GB', '16MiB'])
})

t.test('an exact size is read as the same number', async () => {
  await fc.assert(
    fc.property(
      fc.nat(8_000),
      fc.constantFrom(1_000, 1_024),
      fc.nat(4),
      (count, base, power) => parseSize(formatExactSize(count * base ** power)) === count * base ** power
    ),
    { seed: 1 }
  )
})
