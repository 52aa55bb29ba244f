/**
 * Check that no term had two leaders (Raft figure 3, election safety), from the traces of all voters.
 *
 * Start each agent with `hivemind agent run --trace FILE`, then:
 *
 *   node examples/programs/02-check-election-safety.ts FILE...
 * Without arguments, it reads the short traces in `traces`. docs/internals/checking.md describes the format.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

interface TraceLine {
  readonly standing: string
  readonly node: string
  readonly term: number
  readonly number: number
}

const samples = ['a', 'b', 'c'].map(name => join(import.meta.dirname, 'traces', `${name}.ndjson`))
const files = process.argv.length > 2 ? process.argv.slice(2) : samples

const leaders = new Map<number, string>()
const violations = new Map<string, string>()
let lines = 0
for (const file of files) {
  for (const line of readFileSync(file, 'utf8').split('\n').slice(0, -1)) {
    // The last line may be incomplete.
    const { standing, node, term, number } = JSON.parse(line) as TraceLine
    lines++
    if (standing !== 'leader') continue // A trace that is switched on later lacks the event BecomeLeader.
    const other = leaders.get(term) ?? node
    const violation = `term ${term} has two leaders: ${other}, and ${node}`
    if (other !== node && !violations.has(violation)) violations.set(violation, `${file}, line ${number}`)
    leaders.set(term, other)
  }
}
for (const [violation, place] of violations) console.error(`${violation} (${place})`)
if (violations.size > 0) process.exit(1)
console.log(`${lines} lines in ${files.length} traces: ${leaders.size} terms with one leader each`)
