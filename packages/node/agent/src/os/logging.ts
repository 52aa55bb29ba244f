/**
 * The log of the agent process on the standard output: JSON lines, or coloured text on a terminal. Text from users
 * cannot control a terminal, also when somebody reads the file with `tail`.
 */
import { createRequire } from 'node:module'
import { isatty } from 'node:tty'
import { escapeControls } from '@hivemind/base'
import { type Logger, pino } from 'pino'
import type PinoPretty from 'pino-pretty'
import { OutputWriter } from './output-writer.ts'

export type { Logger }

export const standardOutput = new OutputWriter(1)
export const standardError = new OutputWriter(2)

export function makeLog(level: string, node: string): Logger {
  const log = pino(
    {
      level,
      base: { node },
      timestamp: pino.stdTimeFunctions.isoTime,
      messageKey: 'msg',
      formatters: { level: (label: string) => ({ level: label }) },
      redact: ['token', 'secret', '*.token', '*.secret', 'headers.authorization']
    },
    { write: isatty(1) ? prettyWriter() : line => standardOutput.write(escapeControls(line, '\n')) }
  )
  standardOutput.onLoss(lines => log.warn({ lines }, 'log lines were lost: the disk was full, or nobody read them'))
  return log
}

function prettyWriter(): (line: string) => void {
  // Loaded here, since most agents have no terminal.
  const { prettyFactory } = createRequire(import.meta.url)('pino-pretty') as typeof PinoPretty
  const format = prettyFactory({ colorize: process.env['NO_COLOR'] === undefined, ignore: 'node' })
  const escaped = (key: string, value: unknown): unknown =>
    typeof value === 'string' ? escapeControls(value, key === 'stack' ? '\n' : '') : value
  return line => standardOutput.write(format(JSON.parse(line, escaped) as object))
}

/** Write lines to the standard error, which is also in the log of an agent in the background. */
export const printLines = (text: string): void => standardError.write(`${escapeControls(text, '\n')}\n`)

/** The part of pino that most code needs, and that a test can easily provide. */
export interface Log {
  debug(fields: object, message: string): void
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
}
