/** How the programs of this package are started. */
import { fileURLToPath } from 'node:url'

const IS_SOURCE = import.meta.url.endsWith('.ts')

/** The file of a program, in a build or in the sources. */
export const scriptPath = (source: URL): string => fileURLToPath(source).replace(/\.ts$/, IS_SOURCE ? '.ts' : '.js')

/** Options of Node by which a program that runs from the sources finds those of other packages. */
export const NODE_OPTIONS: readonly string[] = IS_SOURCE ? ['--conditions=hivemind-src'] : []
