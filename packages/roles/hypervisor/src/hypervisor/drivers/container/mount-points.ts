/**
 * Directories of a container on which runc mounts the file systems of the kernel. runc 1.1 follows a link at `/dev` as
 * root of the node, and replaces files at its target (CVE-2026-41579). So none of them may come from the image.
 */
import { chmodSync, lstatSync, mkdirSync, unlinkSync } from 'node:fs'
import { join } from 'node:path'

const MOUNT_POINTS = ['dev', 'proc', 'sys']

/** @param files - of a container that does not run, and so cannot change them again */
export function ensureMountPoints (files: string): void {
  for (const path of MOUNT_POINTS.map(name => join(files, name))) {
    if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory() !== false) continue // runc makes a missing one.
    unlinkSync(path)
    mkdirSync(path)
    chmodSync(path, 0o755) // Whatever the umask of the agent is.
  }
}
