/**
 * Checks that the nouns of the command line do not import each other, so that each can be read, changed and loaded by
 * itself. A noun is the file `commands/SUBJECT/NOUN.ts`, or the folder `commands/SUBJECT/NOUN`.
 *
 * Pure.
 */
import { posix } from 'node:path'
import { importsOf, lineOf, type Problem, type Source } from '../source.ts'

const COMMANDS = 'packages/node/cli/src/commands/'

/** `SUBJECT/NOUN`, or undefined for a file that belongs to no noun. */
function nounOf(path: string): string | undefined {
  if (!path.startsWith(COMMANDS)) return undefined
  const [subject, noun] = path.slice(COMMANDS.length).split('/')
  return noun === undefined ? undefined : `${subject}/${noun}`
}

export function commandImportProblems({ path, tree }: Source): Problem[] {
  const noun = nounOf(path)
  if (noun === undefined || tree === undefined) return []
  return importsOf(tree).flatMap(({ specifier, node }) => {
    const target = posix.join(posix.dirname(path), specifier)
    if (!specifier.startsWith('.') || !target.startsWith(COMMANDS) || nounOf(target) === noun) return []
    const reason = `${specifier} belongs to other commands; move what they share out of commands/`
    return [{ path, line: lineOf(tree, node), reason }]
  })
}
