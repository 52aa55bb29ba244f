/**
 * The environment of our long-running processes, as mallopt(3) describes it. By default, glibc raises this threshold
 * when a large block is freed, such as the text of a program, and from then on keeps twice as much freed memory for
 * each thread. Setting it, even to its default, turns that off. Other C libraries ignore it.
 */
export const MALLOC_SETTINGS = { MALLOC_MMAP_THRESHOLD_: '131072' } as const
