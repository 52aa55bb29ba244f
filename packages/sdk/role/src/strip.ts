/**
 * The program that writes the copies of stripped-code.ts. Its argument is the new folder for them, and its standard
 * input is a JSON list of the files. It runs none of their code. After a failure, the agent deletes all copies.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { json } from 'node:stream/consumers'
import { strippedPathOf } from './stripped-code.ts'

/** @returns null for syntax that cannot be stripped, which Node reports if the role ever imports that file */
function withoutTypes(source: Buffer): string | null {
  try {
    return stripTypeScriptTypes(source.toString())
  } catch (error) {
    if (error instanceof SyntaxError) return null
    throw error
  }
}

const folder = process.argv[2] as string
mkdirSync(folder)
for (const file of (await json(process.stdin)) as readonly string[]) {
  const source = readFileSync(file)
  const code = withoutTypes(source)
  if (code !== null) writeFileSync(strippedPathOf(folder, source), code)
}
