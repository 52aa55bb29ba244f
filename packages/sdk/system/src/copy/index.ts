/** The two ends of `hivemind app cp`. The command line runs one of them, and the node of the container the other. */
export { type ArchivePart, archiveParts, BLOCK_BYTES } from './archive-parts.ts'
export {
  type ContentWriter,
  FILE_TYPES,
  LEFT_OUT,
  PERMISSIONS,
  pathBelow,
  readArchive,
  staysInside
} from './archive-reader.ts'
export { type AttributeReader, loadAttributeReader } from './attributes.ts'
export { type FileTree, localTree } from './file-tree.ts'
export { nameOfCopy } from './path-rules.ts'
export { receiveFiles } from './receiver.ts'
export type { Copied, Sample } from './result.ts'
export { expectFilledFolder, sendFiles } from './sender.ts'
