/**
 * Reads key files: the format of `tsig-keygen` and BIND (`key "name" { algorithm hmac-sha256; secret "…"; };`), and
 * that of knot and nsd (`key:` with `id:` or `name:`).
 */
import { readFile } from 'node:fs/promises'
import { decodeText } from '@hivemind/role'
import { type Key, keyFrom } from './tsig.ts'

/** A quoted text, a comment, a bracket or a word. A secret may contain `//`. */
const TOKEN = /"([^"]*)"|\/\*[\s\S]*?\*\/|(?:\/\/|#).*|[{};]|[^\s{};"]+/g
/** Which field follows a word. */
const FIELDS: ReadonlyMap<string, 'name' | 'algorithm' | 'secret'> = new Map([
  ['key', 'name'], ['id:', 'name'], ['name:', 'name'],
  ['algorithm', 'algorithm'], ['algorithm:', 'algorithm'], ['secret', 'secret'], ['secret:', 'secret']
])

/** @throws {Error} what is wrong with the text */
export function parseKey (text: string): Key {
  const words = [...text.matchAll(TOKEN)].filter(([word]) => !/^(?:\/\*|\/\/|#)/.test(word))
    .map(([word, quoted]) => quoted ?? word)
  const found = { name: [] as string[], algorithm: [] as string[], secret: [] as string[] }
  for (let index = 0; index < words.length; index++) {
    const field = FIELDS.get((words[index] as string).toLowerCase())
    if (field !== undefined) found[field].push(words[++index] ?? '')
  }
  for (const [field, { length }] of Object.entries(found)) {
    if (length !== 1)
      throw new Error(`expected one key in the format of tsig-keygen, found ${length === 0 ? 'no' : length} ${field}`)
  }
  const [name = '', algorithm = '', secret = ''] = Object.values(found).flat()
  return keyFrom(name, algorithm, secret)
}

/** @param path - empty for no key. @throws {Error} when the file cannot be read or has no valid key */
export async function readKey (path: string): Promise<Key | null> {
  if (path === '') return null
  const bytes = await readFile(path).catch((error: NodeJS.ErrnoException) => {
    const reason = error.code === 'ENOENT' ? 'it does not exist' : error.message
    throw new Error(`cannot read the key file ${path}: ${reason}`)
  })
  try {
    return parseKey(decodeText(bytes))
  } catch (error) {
    throw new Error(`${path}: ${(error as Error).message}`)
  }
}
