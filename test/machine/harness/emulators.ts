/**
 * The two programs that run a kernel. Without KVM, both slow the guest's clock. At the real pace a slow guest would
 * lose its leases, and would have written its page cache back before a power cut.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { runSystem } from '../../rig/cleanup.ts'
import type { Image } from './images.ts'

/** @returns a command that runs in the folder, boots `disk.img` there, and connects it to the device `tap0` */
export type Emulator = (image: Image, folder: string) => readonly string[]

const KVM = '-accel kvm -cpu host -smp 2'
/** With `-icount`, the clock of a busy guest counts its instructions. */
const TCG = '-accel tcg -icount shift=0 -cpu qemu64,+ssse3,+sse4.1,+sse4.2,+popcnt,+rdrand'
/** The last three only save time; at fixed addresses, QEMU translates each program once. */
const KERNEL_OPTIONS =
  'root=/dev/nvme0n1 rootwait console=ttyS0 quiet panic=-1 net.ifnames=0 mitigations=off cryptomgr.notests norandmaps'
const PROBE_MS = 8_000

const words = (text: string): string[] => text.trim().split(/\s+/)

/** Debian's cloud kernel has NVMe and ext4 built in. QEMU ends when the guest reboots or panics. */
const qemuWith = (image: Image, options: string, kernelOptions: string): string[] => [
  ...words(`qemu-system-x86_64 -nodefaults -display none -serial stdio -no-reboot ${options}
    -drive file=disk.img,format=raw,if=none,id=disk,cache=unsafe,discard=unmap -device nvme,drive=disk,serial=1`),
  '-kernel',
  join(image.root, 'vmlinuz'),
  '-append',
  `${KERNEL_OPTIONS} ${kernelOptions}`
]

/** Within another virtual machine, /dev/kvm may open although guests hang. So see whether a guest runs a program. */
function bootsWithKvm(image: Image, folder: string): boolean {
  const [program = '', ...rest] = qemuWith(image, `${KVM} -m 1G -snapshot`, 'init=/bin/true')
  const { stdout } = spawnSync(program, rest, { cwd: folder, timeout: PROBE_MS, killSignal: 'SIGKILL' })
  return String(stdout).includes('Attempted to kill init! exitcode=0x00000000')
}

let accelerator: string | undefined

/** @param memory - such as `2G` */
export const qemu =
  (memory: string): Emulator =>
  (image, folder) => {
    if (accelerator === undefined) {
      accelerator = bootsWithKvm(image, folder) ? KVM : TCG
      console.log(
        accelerator === KVM ? 'QEMU uses KVM' : 'no guest boots with KVM here, so QEMU emulates the processor'
      )
    }
    const network = '-netdev tap,id=lan,ifname=tap0,script=no,downscript=no -device virtio-net-pci,netdev=lan,romfile='
    return qemuWith(image, `${accelerator} -m ${memory} ${network}`, 'rw')
  }

/** Much cheaper than emulation, but Debian builds it without WireGuard and without nftables for IPv4. */
export const userModeLinux: Emulator = (image, folder) => {
  const slowdown = `-DSLOWDOWN=${process.env['MACHINE_SLOWDOWN'] ?? 2}`
  const source = join(import.meta.dirname, 'slow-clock.c')
  runSystem('gcc', '-shared', '-fPIC', slowdown, '-o', join(folder, 'slow-clock.so'), source)
  for (const name of ['empty', 'uml']) mkdirSync(join(folder, name), { recursive: true })
  return [
    'env',
    'LD_PRELOAD=./slow-clock.so',
    join(image.root, 'usr/bin/linux.uml'),
    ...words(`
    mem=2G ubd0=disk.img root=/dev/ubda rw quiet hostfs=empty uml_dir=uml vec0:transport=tap,ifname=tap0
    con=null ssl=null con0=null,fd:1 sysctl.kernel.io_uring_disabled=2`)
  ]
}

/** A script that replaces `nft` under user-mode Linux. Such a machine has no firewall and no NAT. */
export const REPLACE_NFT = `cat > /usr/local/sbin/nft <<'END'
#!/bin/sh
if [ "$1" = -f ]; then cat > /dev/null; else echo '{"nftables":[]}'; fi
END
chmod +x /usr/local/sbin/nft`
