/** The files in the backup of a volume: where they are, and how single ones reach a client. Pure. */

/** The entries in the snapshot of a volume. */
export const VOLUME_BACKUP = {
  /** The root of its file system, of which only the folder `content` is saved. */
  root: 'volume',
  content: 'data',
  /** An archive of the files that restic would not bring back, with their paths below the root. */
  rest: 'rest.tar',
  /** The names of the other sparse files, each of which ends with a zero byte. */
  holes: 'holes'
} as const

/** The names in a path from the top of a volume. A leading slash means the same top. */
export const namesInPath = (path: string): string[] => path.split('/').filter(name => name !== '' && name !== '.')

export interface LeftOutFile {
  readonly path: string
  readonly why: string
}

/** What the ask `app-files` streams, in this order. */
export type FilesMessage =
  /** What the archive lacks, or has in a wrong form. Its path is below the one that was asked for. */
  | ({ readonly type: 'left-out' } & LeftOutFile)
  /** A tar archive follows, which has this many entries at and below `root`, without those that are left out. */
  | { readonly type: 'archive'; readonly root: string; readonly entries: number }
  | { readonly type: 'data'; readonly base64: string }
  | { readonly type: 'end' }
