/**
 * The write-ahead log: Raft log, term and vote in segment files. Start with types.ts; docs/internals/wal-format.md has
 * the format.
 */

export { commitThread } from './commit-thread.ts'
export { type Disk, type DiskFile, nodeDisk } from './disk.ts'
export { errors } from './errors.ts'
export { chainAfter, chainsAfter, NO_CHAIN, sameChain } from './format/chain.ts'
export { CHAIN_BYTES } from './format/format.ts'
export * from './types.ts'
export { openWal } from './wal.ts'
