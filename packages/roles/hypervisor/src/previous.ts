/** What this release sends only because release 0.1.8 takes a node or a cluster without it for an older one. */

/** Release 0.1.8 gives a node without these features no image with layers, and no guest with run options. */
export const EXPECTED_FEATURES = ['image-layers', 'run-options'] as const

/** Without this capability, release 0.1.8 accepts a volume as a whole file system, which is less safe than files. */
export const FILE_MOVES = 'hypervisor.file-moves/1'
