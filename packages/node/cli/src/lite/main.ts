/** The program `hivemind-lite`. */
import { exitWith, processIo, warnOfOldNode } from '../terminal/process-io.ts'
import { runLite } from './run.ts'

warnOfOldNode()
// No top-level await: the launcher loads this file with require, which is twice as fast.
void runLite(process.argv.slice(2), processIo()).then(exitWith)
