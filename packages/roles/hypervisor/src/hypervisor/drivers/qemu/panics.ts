/**
 * Recognizes the kernel panics of a Linux guest on its serial port; see `panic` in Linux's kernel/panic.c. Pure.
 *
 * QEMU's device pvpanic would need a module that a guest without its root file system has not loaded, and guests that
 * run already would not have the device. The texts never quote the guest, because every viewer reads problems.
 */

const PANIC = 'Kernel panic - not syncing: '
/** The last words of a kernel that does not reboot. If the reason ends a line, the bracket has its own. */
const HALT = /---\[ end Kernel panic - not syncing: .*(\r?\n.* \]---)?$/

/** Panics that are further apart are no loop. */
const LOOP_MS = 600_000
/** A loop is over when the guest has run for this long, and for twice the time between its last two panics. */
const RECOVERED_MS = 60_000

/** Whoever prints an old panic at the console gets a prompt after it. @param output - the end of the guest's output */
export const endsInPanic = (output: string): boolean => HALT.test(output.trimEnd())

/** A kernel with the parameter `panic` reboots by itself, within the same process of QEMU. */
export class PanicLoop {
  #lastMs = -Infinity
  #untilMs = -Infinity

  /** @param output - the end of what the guest has written since its previous reset */
  noteReset(output: string, nowMs: number): void {
    if (!output.includes(PANIC)) return
    const gapMs = nowMs - this.#lastMs
    this.#lastMs = nowMs
    if (gapMs < LOOP_MS) this.#untilMs = nowMs + Math.max(RECOVERED_MS, 2 * gapMs)
  }

  lasts(nowMs: number): boolean {
    return nowMs < this.#untilMs
  }
}
