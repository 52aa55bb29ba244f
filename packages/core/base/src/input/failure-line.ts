/** Finds the line of a program's output that says why it has ended. */

/** After an uncaught error, Node prints its stack and then its own version, which explain nothing. */
export function failureLine(lines: readonly string[]): string | undefined {
  if (!lines.at(-1)?.startsWith('Node.js v')) return lines.at(-1)
  return (
    lines.findLast(line => /^\w*(Error|Exception)\b/.test(line)) ??
    lines.findLast(line => /^(?!Node\.js v|\(Use )[^\s}]/.test(line)) ??
    lines.at(-1)
  )
}
