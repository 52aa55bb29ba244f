/** Health checks of processes: its port on 127.0.0.1 accepts a connection, or its pid file names a running process. */
import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import type { ProcessDefinition } from '@hivemind/control'
import { identityOf, runProbe } from '@hivemind/system'

export interface CheckResult { readonly verdict: 'up' | 'down' | 'dead', readonly problem: string }

const UP: CheckResult = { verdict: 'up', problem: '' }
const CONNECT_MS = 1_000
/** A pid file holds one number; a longer file is something else. */
const PID_BYTES_MAX = 64

export async function checkHealth (check: ProcessDefinition['check']): Promise<CheckResult> {
  switch (check.type) {
    case 'none': return UP
    case 'tcp': return await checkTcp(check.port)
    case 'pid-file': return await checkPidFile(check.path)
  }
}

async function checkTcp (port: number): Promise<CheckResult> {
  const { ok, reason } = await runProbe({ type: 'tcp', host: '127.0.0.1', port }, { timeoutMs: CONNECT_MS })
  return ok ? UP : { verdict: 'down', problem: `port ${port}: ${/\bE[A-Z]+\b/.exec(reason)?.[0] ?? reason}` }
}

/** Without a file, it stopped cleanly or never started. A file that names no running process is left from a crash. */
async function checkPidFile (path: string): Promise<CheckResult> {
  let text: string
  try {
    text = await readStart(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return { verdict: 'down', problem: code === 'ENOENT' ? '' : `${path}: ${code}` }
  }
  const pid = /^\d{1,10}$/.test(text) ? Number(text) : 0
  if (pid === 0) return { verdict: 'down', problem: `${path} contains no pid` }
  if (identityOf(pid) !== null) return UP
  return { verdict: 'dead', problem: `${path} names process ${pid}, which does not run` }
}

/** Without blocking: nobody may write to a named pipe, and reading it would never end. */
async function readStart (path: string): Promise<string> {
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK)
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(PID_BYTES_MAX), 0, PID_BYTES_MAX, null)
    return buffer.toString('utf8', 0, bytesRead).trim()
  } finally { await file.close() }
}
