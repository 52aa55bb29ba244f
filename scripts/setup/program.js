/** Runs an installer. Its output goes to stderr, so that stdout belongs to the command that follows the setup. */
// @ts-check
import { spawn } from 'node:child_process'

/**
 * @param {readonly string[]} words
 * @returns {Promise<void>} rejects unless it exits with 0
 */
export function runProgram([program = '', ...words]) {
  return new Promise((resolve, reject) => {
    spawn(program, words, { stdio: ['ignore', 2, 2] })
      .on('error', reject)
      .on('exit', (code, signal) => {
        if (code === 0) resolve()
        else reject(new Error(`${program} ${words[0]} ended with ${signal ?? `exit code ${code}`}`))
      })
  })
}
