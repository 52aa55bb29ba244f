/**
 * Readiness for systemd (`Type=notify`, sd_notify(3)).
 *
 * Node has no Unix datagram sockets, so `systemd-notify` sends the state. It is another process than the agent: the
 * unit needs `NotifyAccess=all`.
 */
import { SerialQueue } from '@hivemind/system'

const notices = new SerialQueue()

/** Send assignments such as `READY=1` in order; without a supervisor that listens, do nothing. */
export function notifySupervisor(...state: readonly string[]): void {
  if (process.env['NOTIFY_SOCKET'] === undefined) return
  const { spawn } = process.getBuiltinModule('node:child_process')
  void notices.run(
    () =>
      new Promise<void>(resolve => {
        const child = spawn('systemd-notify', state, { stdio: 'ignore' })
        child.once('error', () => resolve()) // It is not installed, so no systemd waits.
        child.once('exit', () => resolve())
        child.unref()
      })
  )
}
