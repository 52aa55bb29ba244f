/**
 * The names of a guest's files. On Linux a name is any bytes, and one that is not UTF-8 would not survive as an
 * ordinary string. So these names are read as Latin-1, which has one character for each byte, and their paths are
 * buffers.
 */
import { readdirSync } from 'node:fs'

export const NAME_ENCODING = 'latin1'

export type Path = string | Buffer

export const namesIn = (directory: Path): string[] => readdirSync(directory, NAME_ENCODING)

/** @param name - from `namesIn`, or several such names with slashes between them */
export const pathIn = (directory: Path, name: string): Buffer =>
  Buffer.concat([Buffer.from(directory), Buffer.from(`/${name}`, NAME_ENCODING)])
