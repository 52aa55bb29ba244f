/** The program `hivemind`. */

import { run } from './program/run.ts'
import { exitWith, processIo, warnOfOldNode } from './terminal/process-io.ts'

warnOfOldNode()
// No top-level await: the launcher loads this file with require, which is twice as fast.
void run(process.argv.slice(2), processIo()).then(exitWith)
