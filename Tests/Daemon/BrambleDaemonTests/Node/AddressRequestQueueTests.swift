import LinuxPlatform
import Testing
import Wire

@testable import BrambleDaemon

@Suite("What is to become of floating addresses")
struct AddressRequestQueueTests {
    private let here = AddressBinding(ip: .v4(1), interface: 2)
    private let interface = Interface(index: 2, name: "eth0", mac: nil)

    private func claim(at seconds: Int64, isAwaited: Bool = false) -> AddressRequestQueue.Claim {
        .init(requestedAt: Instant.zero.advanced(by: .seconds(seconds)), needsConfirmation: isAwaited)
    }

    private func all(_ queue: AddressRequestQueue) -> [AddressRequestQueue.Step] {
        var queue = queue
        var steps: [AddressRequestQueue.Step] = []
        while let step = queue.next() { steps.append(step) }
        return steps
    }

    @Test("an address is announced when it is there, however often its lease was to be renewed meanwhile")
    func renewals() {
        var queue = AddressRequestQueue()
        queue.claim(here, claim(at: 1, isAwaited: true))
        queue.announce(here, on: interface)
        for second in 2...9 { queue.claim(here, claim(at: Int64(second))) }
        #expect(all(queue) == [.claim(here, claim(at: 9, isAwaited: true)), .announce(here, on: interface)])
    }

    @Test("a release takes back what waits, and is done all the same, for an earlier claim may have been granted")
    func release() {
        var queue = AddressRequestQueue()
        queue.claim(here, claim(at: 1))
        queue.announce(here, on: interface)
        queue.release(here)
        queue.announce(here, on: interface)
        #expect(all(queue) == [.release(here)])
    }

    @Test("an address that is let go while the kernel puts it there is not announced any more")
    func overtaken() {
        var queue = AddressRequestQueue()
        queue.claim(here, claim(at: 1))
        queue.announce(here, on: interface)
        #expect(queue.next() == .claim(here, claim(at: 1)))
        #expect(!queue.isPending(here), "nobody has wanted it again")
        queue.release(here)
        #expect(queue.isPending(here))
        #expect(all(queue) == [.release(here)])
    }

    @Test("an address that is wanted again before it was let go just stays")
    func again() {
        var queue = AddressRequestQueue()
        queue.release(here)
        queue.claim(here, claim(at: 2, isAwaited: true))
        #expect(all(queue) == [.claim(here, claim(at: 2, isAwaited: true))])
    }

    @Test("an address that moves leaves its first interface before it comes to the next; others are not concerned")
    func elsewhere() {
        let (there, other) = (AddressBinding(ip: .v4(1), interface: 3), AddressBinding(ip: .v4(9), interface: 2))
        var queue = AddressRequestQueue()
        queue.claim(other, claim(at: 1))
        queue.claim(here, claim(at: 1))
        queue.release(here)
        queue.claim(there, claim(at: 2))
        #expect(all(queue) == [.claim(other, claim(at: 1)), .release(here), .claim(there, claim(at: 2))])
    }
}
