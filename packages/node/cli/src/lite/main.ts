/** The program `hivemind-lite`. */
import { exitWith, processIo } from '../terminal/process-io.ts'
import { runLite } from './run.ts'

// No top-level await: the launcher loads this file with require, which is twice as fast.
void runLite(process.argv.slice(2), processIo()).then(exitWith)
