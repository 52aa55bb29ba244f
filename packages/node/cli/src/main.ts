/** The program `hivemind`. */

import { run } from './program/run.ts'
import { exitWith, processIo } from './terminal/process-io.ts'

// No top-level await: the launcher loads this file with require, which is twice as fast.
void run(process.argv.slice(2), processIo()).then(exitWith)
