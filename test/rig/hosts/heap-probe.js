/**
 * Loaded into agents and their roles. For each connection to its socket, it collects all garbage and
 * answers with the size of the heap. It is JavaScript, because the removal of types would add to what it measures.
 */
import childProcess from 'node:child_process'
import { rmSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8'
import { isMainThread } from 'node:worker_threads'

/** Finalizers and the threads that free pages run after a collection. */
const SETTLE_MS = 200
/** Machine code and bytecode follow which functions are hot, and the size of the program limits them. */
const CODE_SPACES = /code|trusted/

/** The agent gives its roles an environment of their own. */
function followRoles() {
  const { spawn } = childProcess
  const { NODE_OPTIONS } = process.env
  childProcess.spawn = (program, words, options) => {
    const isRole = program === process.execPath && options?.env?.HIVEMIND_ROLE !== undefined
    return spawn(program, words, isRole ? { ...options, env: { ...options.env, NODE_OPTIONS } } : options)
  }
  syncBuiltinESMExports()
}

async function collect() {
  globalThis.gc({ type: 'major', execution: 'sync' })
  const spaces = getHeapSpaceStatistics().filter(space => !CODE_SPACES.test(space.space_name))
  await pause(SETTLE_MS)
  return spaces.reduce((sum, space) => sum + space.space_used_size, 0)
}

async function answer(socket) {
  socket.on('error', () => {})
  await collect()
  const retainedBytes = await collect()
  const { total_physical_size: residentBytes } = getHeapStatistics()
  socket.end(JSON.stringify({ retainedBytes, residentBytes, bufferBytes: process.memoryUsage().external }))
}

if (isMainThread) {
  if (process.env.HIVEMIND_ROLE === undefined) followRoles()
  else delete process.env.NODE_OPTIONS
  const path = join(import.meta.dirname, String(process.pid))
  rmSync(path, { force: true })
  createServer(answer).listen(path).unref()
}
