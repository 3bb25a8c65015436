import CLinux
import Glibc
import Testing
import Wire

@testable import LinuxPlatform

@Suite("Who else has an address", .enabled(if: noNamespaces == nil, "\(noNamespaces ?? "")"))
struct WatcherTests {
    @Test("ARP about other addresses wakes no one")
    func filteredARP() async throws {
        let heard = try await onCable { cable -> [UInt32] in
            let watcher = try cable.at(.right) { try ARPWatcher() }
            try watcher.listen(for: [0xC000_02FA, 0xC000_02FB])
            let announcer = try AddressAnnouncer()
            let interface = try #require(try InterfaceList.current().last)
            for number in 0xF0...0xFF {
                if let error = announcer.announce(.v4(0xC000_0200 + UInt32(number)), on: interface) { throw error }
            }
            var senders: [UInt32] = []
            _ = eventually {
                senders += watcher.drain().packets.map(\.packet.senderIP)
                return senders.count >= 4
            }
            senders += watcher.drain().packets.map(\.packet.senderIP)
            return senders
        }
        #expect(heard == [0xC000_02FA, 0xC000_02FA, 0xC000_02FB, 0xC000_02FB])
    }

    @Test(
        "of hundreds of addresses each is heard, and no other; of thousands each",
        arguments: [1, 200, 201, 500, 3000])
    func manyAddresses(count: UInt32) async throws {
        let heard = try await onCable { cable -> [UInt32] in
            let watcher = try cable.at(.right) { try ARPWatcher() }
            try watcher.listen(for: (0..<count).map { 0xC0A8_0000 + $0 })
            let announcer = try AddressAnnouncer()
            let interface = try #require(try InterfaceList.current().last)
            let told = [0xC0A8_0000, 0xC0A8_0000 + count / 2, 0xC0A8_0000 + count, 0xC0A8_0000 + count - 1]
            for number in told { if let error = announcer.announce(.v4(number), on: interface) { throw error } }
            var senders: [UInt32] = []
            _ = eventually {
                senders += watcher.drain().packets.map(\.packet.senderIP)
                return senders.last == told.last
            }
            return senders.map { $0 - 0xC0A8_0000 }
        }
        #expect(Set(heard) == (count < 2000 ? [0, count / 2, count - 1] : [0, count / 2, count - 1, count]))
    }

    @Test("what is said in another VLAN, or to another machine, is not heard")
    func otherDestinations() async throws {
        let (four, six) = try await onCable { cable -> ([UInt8], [UInt8]) in
            let address = try #require(IPAddress("2001:db8::250"))
            let arp = try cable.at(.right) { try ARPWatcher() }
            let filtered = try cable.at(.right) { try ARPWatcher() }
            try filtered.listen(for: [0xC000_02FA])
            let neighbours = try cable.at(.right) { try NeighbourWatcher(for: [address]) }
            let own = try #require(try cable.at(.right) { try InterfaceList.current().last?.mac })
            let interface = try #require(try InterfaceList.current().last)
            let sender = try Descriptor.socket(AF_PACKET, Int32(SOCK_RAW.rawValue), 0, "a packet socket")
            // Each with an Ethernet address of its own, the last byte of which tells them apart.
            func frames(_ number: UInt8, to destination: MACAddress?, vlan: [UInt8]) throws -> [[UInt8]] {
                let mac = try #require(MACAddress(bytes: [2, 0, 0, 0, 0, number]))
                let claims = [
                    EthernetFrame.broadcast(.announcement(of: 0xC000_02FA, at: mac, .reply)),
                    try #require(NeighbourAdvertisement.frame(for: address, at: mac)),
                ]
                return claims.map { (destination?.bytes ?? Array($0[..<6])) + $0[6..<12] + vlan + $0[12...] }
            }
            let other = MACAddress(bytes: [2, 9, 9, 9, 9, 9])
            let all = [
                try frames(1, to: nil, vlan: [0x81, 0, 0, 7]), try frames(2, to: own, vlan: [0x81, 0, 0, 7]),
                try frames(3, to: other, vlan: []), try frames(4, to: nil, vlan: [0x81, 0, 0x60, 0]),
                try frames(5, to: own, vlan: []), try frames(6, to: nil, vlan: []),
            ]
            for frame in all.joined() {
                #expect(bramble_send_frame(sender.rawValue, frame, frame.count, interface.index) == frame.count)
            }
            var heard: [[UInt8]] = [[], [], []]
            _ = eventually {
                heard[0] += arp.drain().packets.compactMap(\.packet.senderMAC.bytes.last)
                heard[1] += filtered.drain().packets.compactMap(\.packet.senderMAC.bytes.last)
                heard[2] += (neighbours.drain() ?? []).compactMap(\.mac.bytes.last)
                return heard.allSatisfy { $0.last == 6 }
            }
            #expect(heard[0] == heard[1], "with and without a choice of addresses")
            return (heard[0], heard[2])
        }
        // A tag of VLAN 0 has a priority in it, and names no VLAN (IEEE 802.1Q).
        #expect(four == [4, 5, 6])
        #expect(six == [4, 5, 6])
    }

    @Test("whoever has an IPv6 address answers a question for it, and only that is heard")
    func answer() async throws {
        let (heard, owner) = try await onCable { cable -> ([NeighbourWatcher.ReceivedClaim], MACAddress?) in
            let address = try #require(IPAddress("2001:db8::250"))
            let watcher = try NeighbourWatcher(for: [address])
            let announcer = try AddressAnnouncer()
            let interface = try #require(try InterfaceList.current().last)
            watcher.join(address, on: interface.index)
            let owner = try cable.at(.right) {
                try shell("ip address add 2001:db8::250/128 dev b nodad; ip address add 2001:db8::251/128 dev b nodad")
                return try InterfaceList.current().last?.mac
            }
            var heard: [NeighbourWatcher.ReceivedClaim] = []
            _ = eventually {
                for text in ["2001:db8::250", "2001:db8::251"] {
                    guard let ip = IPAddress(text) else { continue }
                    _ = announcer.solicit(ip, nonce: [1, 2, 3, 4, 5, 6], on: interface)
                }
                heard += watcher.drain() ?? []
                return !heard.isEmpty
            }
            return (heard, owner)
        }
        let first = try #require(heard.first)
        #expect(first.claim.ip == IPAddress("2001:db8::250"))
        #expect(!first.claim.isProbe)
        #expect(first.mac == owner)
        #expect(Set(heard.map(\.claim.ip)).count == 1)
    }

    @Test("another's question before it takes an IPv6 address is heard, with the kernel's nonce")
    func question() async throws {
        let heard = try await onCable { cable -> [NeighbourWatcher.ReceivedClaim] in
            let address = try #require(IPAddress("2001:db8::250"))
            let watcher = try NeighbourWatcher(for: [address])
            watcher.join(address, on: try #require(try InterfaceList.current().last).index)
            try cable.at(.right) { try shell("ip address add 2001:db8::250/64 dev b") }
            var heard: [NeighbourWatcher.ReceivedClaim] = []
            _ = eventually {
                heard += watcher.drain() ?? []
                return !heard.isEmpty
            }
            return heard
        }
        let first = try #require(heard.first)
        #expect(first.claim.ip == IPAddress("2001:db8::250"))
        #expect(first.claim.isProbe)
    }

    @Test("a process and its parents are named by the port of its socket, and the dead are not")
    func culprit() throws {
        let parent = try #require(NetlinkSender.processInfo(UInt32(getppid())))
        #expect(
            NetlinkSender.describe(portID: UInt32(getppid()))?.hasPrefix("\(parent.name) (process \(getppid())") == true
        )
        #expect(NetlinkSender.describe(portID: UInt32(getpid())) == nil, "this process strips nothing")
        #expect(NetlinkSender.describe(portID: 0) == nil, "the kernel")
        #expect(NetlinkSender.describe(portID: 0xFFFF_F000) == nil, "a further socket")
        #expect(NetlinkSender.describe(portID: 4_194_303)?.contains("has ended") == true)
    }
}
