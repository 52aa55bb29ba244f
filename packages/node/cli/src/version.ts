/** Version and place of this package. Reads package.json beside the code. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

export const PACKAGE_DIRECTORY: string = fileURLToPath(new URL('..', import.meta.url))

export const VERSION: string = (
  JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as { version: string }
).version
