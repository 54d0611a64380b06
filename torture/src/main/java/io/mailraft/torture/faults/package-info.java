/**
 * Faults of the machine: power, disk, network, clock.
 *
 * <h2>Purpose</h2>
 *
 * {@link io.mailraft.torture.faults.LoopDisk} is a disk that loses power, fills up, hangs or
 * becomes read-only. {@link io.mailraft.torture.faults.NodeNetwork} is a network that is cut, that
 * blocks ports, or that loses and delays packets. {@link io.mailraft.torture.faults.FakeClock} is a
 * wall clock that jumps. The kernel causes all of them on real disks and sockets, so that nodes
 * need no code for tests. {@link io.mailraft.torture.faults.SyscallFault} makes disk calls of a
 * running node fail or hang.
 *
 * <h2>Invariants</h2>
 *
 * After a power cut, the disk has everything for which fsync returned. A jump moves the wall clock
 * only, not the monotonic clock. A fault exists from the creation of its object until the object is
 * closed.
 *
 * <h2>Threads</h2>
 *
 * Methods may be called from any thread, but not concurrently.
 *
 * <h2>Failure</h2>
 *
 * {@code unavailable()} returns why a machine cannot cause a fault, for example a missing program.
 * Everything that was set up is removed in reverse order, also after an incomplete set-up.
 *
 * <h2>Security</h2>
 *
 * These faults need root. Mounts, loop devices, bridges and namespaces have names of their own, and
 * nothing else on the machine changes. Addresses are in 10.77.0.0/16 and reachable from this
 * machine only.
 *
 * <h2>Known limits</h2>
 *
 * Linux only. If this JVM is killed with SIGKILL, its mounts, loop devices, namespaces and tracers
 * remain ({@code umount}, {@code losetup -D}, {@code ip netns delete}). The kernel chooses the lost
 * packets without a seed.
 */
@NullMarked
package io.mailraft.torture.faults;

import org.jspecify.annotations.NullMarked;
