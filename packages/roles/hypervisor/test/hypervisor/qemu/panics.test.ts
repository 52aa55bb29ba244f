/** Which output of a guest means that its kernel has halted, or keeps panicking. */
import t from 'tap'
import { endsInPanic, PanicLoop } from '../../../src/hypervisor/drivers/qemu/panics.ts'

const REASON = 'Kernel panic - not syncing: Attempted to kill init! exitcode=0x00000100'

t.test('a guest has halted only if the end of a panic is its last output', async t => {
  for (const [output, expected] of [
    [`[    2.1] ---[ end ${REASON} ]---\r\n`, true],
    [`---[ end ${REASON}\r\n ]---\r\n`, true],
    [`[    2.1] ---[ end ${REASON}\r\n[    2.1]  ]---\r\n`, true],
    [`---[ end ${REASON} ]---\r\nroot@web:~# `, false],
    [`${REASON}\r\nRebooting in 10 seconds..\r\n`, false],
    ['', false]
  ] as const)
    t.equal(endsInPanic(output), expected, JSON.stringify(output))
})

t.test('two panics within ten minutes are a loop, until the guest has run for twice as long', async t => {
  for (const [output, resets, seconds, expected] of [
    [REASON, [0], 1, false],
    [REASON, [0, 5], 64, true],
    [REASON, [0, 5], 65, false],
    [REASON, [0, 100], 299, true],
    [REASON, [0, 100], 300, false],
    [REASON, [0, 600], 601, false],
    ['reboot: Restarting system', [0, 5], 6, false]
  ] as const) {
    const loop = new PanicLoop()
    for (const at of resets) loop.noteReset(output, at * 1_000)
    t.equal(loop.lasts(seconds * 1_000), expected, `resets at ${resets.join()}, seen at ${seconds}`)
  }
})
