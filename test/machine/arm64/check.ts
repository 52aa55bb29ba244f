/**
 * Goal: the package for arm64 works although another processor has built it.
 * Method: its Node runs under emulation. The agent needs the native code of LevelDB, and the role `dns` that of koffi.
 */
import { equal, match } from 'node:assert/strict'
import { until } from '../../rig/until.ts'
import { onEmulatedDebian } from './emulated-debian.ts'

export const checkArm64 = async (debianPackage: string): Promise<void> =>
  await onEmulatedDebian(debianPackage, async shell => {
    const hivemind = (words: string): string => shell(`hivemind --data-dir /var/lib/hivemind --timeout 2m ${words}`)
    equal(shell('/usr/lib/hivemind/bin/node --print process.arch'), 'arm64')
    hivemind('init --name a --listen 127.0.0.1:7400 --wait 5m')
    hivemind('resource create note first --definition \'{"text":"written on arm64"}\'')
    hivemind('agent stop')
    hivemind('agent start --wait 5m')
    match(hivemind('resource show note/first'), /written on arm64/)
    hivemind('role enable dns --on a')
    await until(
      'the name server to answer',
      async () => shell('kdig @127.0.0.1 -p 7453 +short a.node.hive.internal || :') === '127.0.0.1'
    )
    // Without koffi the role would answer too, only slower.
    match(shell('grep -hs koffi.node /proc/[0-9]*/maps || :'), /koffi-linux-arm64/)
  })
