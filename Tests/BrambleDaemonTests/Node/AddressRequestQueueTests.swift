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

    private func all(_ wishes: AddressRequestQueue) -> [AddressRequestQueue.Step] {
        var wishes = wishes
        var steps: [AddressRequestQueue.Step] = []
        while let step = wishes.next() { steps.append(step) }
        return steps
    }

    @Test("an address is announced when it is there, however often its lease was to be renewed meanwhile")
    func renewals() {
        var wishes = AddressRequestQueue()
        wishes.claim(here, claim(at: 1, isAwaited: true))
        wishes.announce(here, on: interface)
        for second in 2...9 { wishes.claim(here, claim(at: Int64(second))) }
        #expect(all(wishes) == [.claim(here, claim(at: 9, isAwaited: true)), .announce(here, on: interface)])
    }

    @Test("a release takes back what waits, and is done all the same, for an earlier claim may have been granted")
    func release() {
        var wishes = AddressRequestQueue()
        wishes.claim(here, claim(at: 1))
        wishes.announce(here, on: interface)
        wishes.release(here)
        wishes.announce(here, on: interface)
        #expect(all(wishes) == [.release(here)])
    }

    @Test("an address that is let go while the kernel puts it there is not announced any more")
    func overtaken() {
        var wishes = AddressRequestQueue()
        wishes.claim(here, claim(at: 1))
        wishes.announce(here, on: interface)
        #expect(wishes.next() == .claim(here, claim(at: 1)))
        #expect(!wishes.isPending(here), "nobody has wanted it again")
        wishes.release(here)
        #expect(wishes.isPending(here))
        #expect(all(wishes) == [.release(here)])
    }

    @Test("an address that is wanted again before it was let go just stays")
    func again() {
        var wishes = AddressRequestQueue()
        wishes.release(here)
        wishes.claim(here, claim(at: 2, isAwaited: true))
        #expect(all(wishes) == [.claim(here, claim(at: 2, isAwaited: true))])
    }

    @Test("an address that moves leaves its first interface before it comes to the next; others are not concerned")
    func elsewhere() {
        let (there, other) = (AddressBinding(ip: .v4(1), interface: 3), AddressBinding(ip: .v4(9), interface: 2))
        var wishes = AddressRequestQueue()
        wishes.claim(other, claim(at: 1))
        wishes.claim(here, claim(at: 1))
        wishes.release(here)
        wishes.claim(there, claim(at: 2))
        #expect(all(wishes) == [.claim(other, claim(at: 1)), .release(here), .claim(there, claim(at: 2))])
    }
}
