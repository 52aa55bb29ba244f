/** Guests of one sector that boot at once, and write numbers without a pause: to their disk, or to their memory. */
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ImageFile } from '../../src/hypervisor/driver.ts'

const SECTOR = 512
/** The number `n` is in this sector, until the disk was written once. */
const sectorOf = (n: number): number => (n % 65_536) + 1
const DISK_BYTES = 65_540 * SECTOR

/**
 * xor ax, ax; mov ds, ax; mov [drive], dl; mov dword [n], 0
 * next: inc dword [n]; movzx eax, word [n]; inc eax; mov [sector], eax
 *   lea si, [request]; mov dl, [drive]; mov ax, 0x4300; int 0x13; jc fail    (BIOS: write sectors)
 *   test byte [n], 15; jnz next
 *   print the eight digits of n as letters, and a line end, to the serial port 0x3f8; jmp next
 * fail: print '!'; hlt; jmp fail
 */
const PROGRAM =
  '31c08ed88816007066c70600800000000066ff060080660fb7060080664066a3777c8d366f7c8a160070b80043cd137225f6' +
  '0600800f75d9668b1e0080b9080066c1c30488d8240f0461e81100e2f1b00ae80a00ebbbb021e80300f4ebf888c4bafd03ec' +
  'a82074fbbaf80388e0eec3100001000080'

/**
 * Enters protected mode without paging. Then, again and again, it checks that a number on each 65th page of 28 MiB is
 * that of the round, and adds one. It prints '.' after 65,536 rounds, and only '!' once a number was wrong.
 */
export const CHECKS_MEMORY =
  'fa31c08ed8e4920c02e6920f0116717c0f20c00c010f22c0ea1d7c080066b810008ed831db66baf803bf00002000391f751b' +
  'ff0781c70010040081ff0000e00172ec436685db75e1b02eeeebdcb021eeb900000001e2feebf40000000000000000ffff00' +
  '00009acf00ffff00000092cf001700597c0000'

export function writingGuest(directory: string, program = PROGRAM): ImageFile {
  const content = Buffer.alloc(DISK_BYTES)
  content.write(program, 'hex')
  content.writeUInt16LE(0xaa55, SECTOR - 2)
  const path = join(directory, 'image')
  writeFileSync(path, content)
  return { sha256: createHash('sha256').update(content).digest('hex'), format: 'raw', path, parameters: '' }
}

/** @returns the last number that the guest has told; 0 for none */
export function lastNumber(output: string): number {
  const letters = [...output.matchAll(/([a-p]{8})\n/g)].at(-1)?.[1] ?? 'a'
  return [...letters].reduce((sum, letter) => sum * 16 + letter.charCodeAt(0) - 97, 0)
}

/** @returns the numbers up to this one that a disk lacks */
export const missingNumbers = (disk: Buffer, last: number): readonly number[] =>
  Array.from({ length: last }, (_, at) => at + 1).filter(n => disk.readUInt32LE(sectorOf(n) * SECTOR) !== n)
