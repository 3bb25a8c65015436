import CLinux
import Glibc
import Testing

@testable import LinuxPlatform

struct HeapTests {
    private static var canLockMemory: Bool {
        bramble_is_memlock_unlimited() != 0 || bramble_has_capability(CAP_IPC_LOCK) != 0
    }

    private static func middlePage(of block: UnsafeMutableRawPointer) -> UnsafeMutableRawPointer? {
        UnsafeMutableRawPointer(bitPattern: (Int(bitPattern: block) + 50_000) & ~(Int(getpagesize()) - 1))
    }

    private static func isResident(_ page: UnsafeMutableRawPointer?) -> Bool {
        var flags: UInt8 = 0
        return mincore(page, 1, &flags) == 0 && flags & 1 == 1
    }

    @Test("free pages are released, and live ones are locked again only on request", .enabled(if: canLockMemory))
    func trim() async {
        // A child process, because memory locking affects all threads.
        await #expect(processExitsWith: .success) { HeapTests.checkTrim() }
    }

    private static func checkTrim() {
        #expect(RealTime.lockMemory() == nil)
        let blocks = (0..<101).map { _ in UnsafeMutableRawPointer.allocate(byteCount: 100_000, alignment: 16) }
        for block in blocks { memset(block, 1, 100_000) }
        let live = stride(from: 0, to: 101, by: 2).map { middlePage(of: blocks[$0]) }
        let freed = stride(from: 1, to: 101, by: 2).map { middlePage(of: blocks[$0]) }
        for index in stride(from: 1, to: 101, by: 2) { blocks[index].deallocate() }
        malloc_trim(0)
        #expect(freed.count(where: isResident) > 40)

        Heap.trim(relocking: true)
        #expect(freed.count(where: isResident) < 10)
        // MADV_DONTNEED fails on a locked page.
        #expect(live.allSatisfy { isResident($0) && madvise($0, 1, MADV_DONTNEED) == -1 })
        #expect(sched_getscheduler(0) & ~SCHED_RESET_ON_FORK == SCHED_OTHER)

        Heap.trim(relocking: false)
        #expect(live.allSatisfy { isResident($0) && madvise($0, 1, MADV_DONTNEED) == 0 })
    }
}
