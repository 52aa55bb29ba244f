/** The program `hivemind`. */

import { exitWith, processIo } from './framework/process-io.ts'
import { run } from './framework/run.ts'

// No top-level await: the launcher loads this file with require, which is twice as fast.
void run(process.argv.slice(2), processIo()).then(exitWith)
