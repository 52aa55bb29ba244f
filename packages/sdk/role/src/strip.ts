/**
 * The program that writes the copies of stripped-code.ts. Its argument is the directory of a role, and its standard
 * input is a JSON list of the files. It runs none of their code. After a failure, the agent deletes all copies.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { STRIPPED_FOLDER, strippedPathOf } from './stripped-code.ts'

/** @returns null for syntax that cannot be stripped, which Node reports if the role ever imports that file */
function withoutTypes(source: Buffer): string | null {
  try {
    return stripTypeScriptTypes(source.toString())
  } catch (error) {
    if (error instanceof SyntaxError) return null
    throw error
  }
}

const directory = process.argv[2] as string
mkdirSync(join(directory, STRIPPED_FOLDER))
for (const file of (await json(process.stdin)) as readonly string[]) {
  const source = readFileSync(file)
  const code = withoutTypes(source)
  if (code !== null) writeFileSync(strippedPathOf(directory, source), code)
}
