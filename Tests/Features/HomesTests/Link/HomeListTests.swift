import ClusterState
import Testing
import Wire

@testable import HomeRecords
@testable import Homes

@Suite("The list of homes")
struct HomeListTests {
    @Test("homes learn of each other through a third one, and each pair derives a key of its own")
    func relaying() throws {
        var home = EditedHome(1)
        var parents = try home.add("parents", seed: 2)
        let vps = try home.add("vps", seed: 3)
        try parents.hear(home)
        #expect(parents.otherNames == ["home", "vps"])
        let (first, second, third) = (try home.linked.identity, try parents.linked.identity, try vps.linked.identity)
        #expect(second.linkKey(with: third.publicKey) == third.linkKey(with: second.publicKey))
        #expect(second.linkKey(with: third.publicKey) != first.linkKey(with: third.publicKey))
        #expect(first.linkKey(with: [UInt8](repeating: 0, count: 32)) == nil)
    }

    @Test("a removed home reads only its removal, changes nothing, and no old list brings it back")
    func removal() throws {
        var home = EditedHome(1)
        let vps = try home.add("vps", seed: 3)
        var parents = try home.add("parents", seed: 2)
        var stale = vps
        try stale.hear(home)
        try home.edit { try $0.remove("parents") }
        try home.hear(stale)
        var hostile = parents
        try hostile.edit { try $0.remove("vps") }
        try home.hear(hostile)
        #expect(home.otherNames == ["vps"])
        #expect(try home.linked.list(for: parents.linked.own.id).all.map(\.name) == ["parents"])
        #expect(try home.linked.peers.map(\.name) == ["vps", "parents"])

        try parents.hear(home)
        try home.hear(parents)
        #expect(parents.otherNames.isEmpty && parents.stored.linkID == nil)
        #expect(try home.linked.peers.map(\.name) == ["vps"])
    }

    @Test("a home that leaves keeps telling until a home that can pass it on knows")
    func leaving() throws {
        var home = EditedHome(1)
        var follower = try home.add("friend", seed: 3, role: .follower)
        var parents = try home.add("parents", seed: 2)
        try follower.hear(home)
        try parents.edit { try $0.remove("parents") }
        try follower.hear(parents)
        try parents.hear(follower)
        #expect(follower.otherNames == ["home"] && parents.otherNames.isEmpty && parents.stored.linkID != nil)
        try home.hear(parents)
        try parents.hear(home)
        #expect(home.otherNames == ["friend"] && parents.stored.linkID == nil)
    }

    @Test("a follow-only home can't invite, remove or rename, also not with a list that it made up")
    func follower() throws {
        var home = EditedHome(1)
        let parents = try home.add("parents", seed: 2)
        var follower = try home.add("friend", seed: 3, role: .followerWithCredentials)
        #expect(throws: HomeProblem.followsOnly) { try follower.invite("other") }
        #expect(throws: HomeProblem.followsOnly) { try follower.edit { try $0.remove("parents") } }
        #expect(throws: HomeProblem.followsOnly) { try follower.edit { try $0.rename(nil, to: "boss") } }

        var own = try follower.linked.own
        own.role = .full
        var forged = HomeList([own, try home.linked.own, try parents.linked.own])
        forged.insert(Home(publicKey: [UInt8](repeating: 5, count: 32), name: "puppet"))
        forged.advance(try parents.linked.own.id, to: .removed)
        forged.advance(try home.linked.own.id, to: .removed)
        forged.rename(own.id, to: "boss")
        forged.setAddresses(of: try parents.linked.own.id, to: [HomeAddress(ip: .v4(1))])
        let before = home.stored
        try home.edit { $0.merge(forged, from: own.id) }
        #expect(home.stored == before)

        try follower.edit { try $0.setAddresses(of: nil, to: [HomeAddress(ip: .v4(2))]) }
        try home.hear(follower)
        #expect(try home.linked.other(own.id)?.addresses == [HomeAddress(ip: .v4(2))])
    }

    @Test("homes that invite while apart end up with the same eight homes, and no name twice")
    func concurrentInvitations() throws {
        var home = EditedHome(1)
        var parents = try home.add("parents", seed: 2)
        for index: UInt8 in 0..<6 {
            _ = try home.add("pi-\(index)", seed: 10 + index)
            _ = try parents.add("pi-\(index)", seed: 20 + index)
        }
        #expect(throws: HomeProblem.full) { try home.invite("ninth") }
        let before = home
        try home.hear(parents)
        try parents.hear(before)
        let names = try home.linked.list.active.map(\.name)
        #expect(try home.linked.list == parents.linked.list)
        #expect(try !home.linked.list.duplicates.isEmpty && home.linked.list.reusedCodes.isEmpty)
        #expect(names.count == 8 && Set(names).count == 8 && names.allSatisfy(Home.isValidName))
    }

    @Test("a code works for one home, which may ask again, and a removal ends that")
    func codeWorksOnce() throws {
        var (home, parents, thief) = (EditedHome(1), EditedHome(2), EditedHome(3))
        let code = try home.invite("parents")
        let join = try parents.edit { try $0.beginJoin(code, addresses: []) }
        try home.edit { try $0.admit(join.identity.publicKey, addresses: [], with: code.secret) }
        #expect(throws: HomeProblem.refused(.used)) { try thief.join(&home, with: code) }
        try parents.join(&home, with: code)
        #expect(home.otherNames == ["parents"] && parents.otherNames == ["home"])
        #expect(throws: HomeProblem.nameTaken("parents")) { try home.invite("parents") }
        try home.edit { try $0.remove("parents") }
        #expect(throws: HomeProblem.refused(.expired)) {
            try home.edit { try $0.admit(join.identity.publicKey, addresses: [], with: code.secret) }
        }
    }

    @Test("a home accepts a code only while it waits for the inviter, and keeps its key", arguments: [true, false])
    func interruptedJoin(inviterDials: Bool) throws {
        var (home, parents) = (EditedHome(1), EditedHome(2))
        let code = try home.invite("parents", at: inviterDials ? [try #require(HomeAddress("a.example"))] : [])
        let join = try parents.edit { try $0.beginJoin(code, addresses: []) }
        #expect(parents.stored.waitingJoin == (inviterDials ? join : nil))
        #expect(StoredHomes(SettingValues().applying(parents.stored.edits(from: StoredHomes()))) == parents.stored)
        let list = try home.edit { try $0.admit(join.identity.publicKey, addresses: [], with: code.secret) }
        try parents.edit { $0.suspendJoin(join) }
        #expect(parents.stored.waitingJoin == nil && parents.stored.linkID == nil)
        if inviterDials {
            #expect(throws: HomeProblem.self) { try parents.edit { try $0.completeJoin(join, with: list) } }
        }
        try parents.join(&home, with: code)
        #expect(try parents.linked.identity == join.identity)
    }

    @Test("of two homes that use one code on both sides of a split, only the first stays", arguments: [false, true])
    func codeUsedTwice(isSwapped: Bool) throws {
        var (home, first, second) = (EditedHome(1), EditedHome(isSwapped ? 2 : 3), EditedHome(isSwapped ? 3 : 2))
        var vps = try home.add("vps", seed: 4)
        let code = try home.invite("parents")
        let before = home.stored
        var otherSide = home
        try first.join(&home, with: code, at: 100)
        try second.join(&otherSide, with: code, at: 101)
        let (kept, removed) = (try first.linked.own.id, try second.linked.own.id)
        // A third home that hears both sides decides the same.
        try vps.hear(otherSide)
        try vps.hear(home)
        #expect(try vps.linked.other(kept) != nil && vps.linked.other(removed) == nil)

        let values = SettingValues().applying(home.stored.edits(from: StoredHomes()))
            .applying(otherSide.stored.edits(from: before))
        home.stored = StoredHomes(values)
        #expect(try home.otherNames == ["vps", "parents"] && home.linked.other(kept) != nil)
        #expect(try home.linked.list.reusedCodes.map { [$0.kept.id, $0.removed.id] } == [[kept, removed]])
        try second.hear(home)
        #expect(try second.linked.own.isRemoved)

        try home.edit { try $0.remove("parents") }
        home.stored = StoredHomes(values.applying(home.stored.edits(from: StoredHomes(values))))
        #expect(try home.linked.list.reusedCodes.isEmpty && home.otherNames == ["vps"])
    }

    @Test("an entry with an admission is still read")
    func admissionFixture() throws {
        let fields: [UInt8] = [1, 97, 0, 0, 0, 0, 0, 0, 1] + [UInt8](repeating: 0, count: 8)
        let admission: [UInt8] = [2, 97, 98, 0, 0, 0, 0, 0, 0, 0, 100]
        var reader = ByteReader([0, 60] + [UInt8](repeating: 5, count: 32) + fields + admission)
        #expect(try reader.readHome().admission == Home.Admission(invitation: "ab", time: 100))
    }

    @Test("the state survives the settings, and a removal survives a concurrent edit of its entry")
    func storage() throws {
        var home = EditedHome(1)
        _ = try home.add("parents", seed: 2)
        let values = SettingValues().applying(home.stored.edits(from: StoredHomes()))
        #expect(StoredHomes(values) == home.stored && values.keys.allSatisfy(\.isHomeEntry))
        var (removing, renaming) = (home, home)
        try removing.edit { try $0.remove("parents") }
        try renaming.edit { try $0.rename("parents", to: "cottage") }
        let edits = removing.stored.edits(from: home.stored) + renaming.stored.edits(from: home.stored)
        #expect(StoredHomes(values.applying(edits)).linked?.others == [])
    }

    @Test("entries that the first version stored are still read")
    func storedFixture() throws {
        let entries = """
            files.homes.dbe91722666af6a3.home.070605c126b33577 "003352800b7248b469c6d4de466861b9b9f16c9e883e98c8\
            c96c51172f673da1630b03767073000001000000020000000000000000"
            files.homes.dbe91722666af6a3.home.28b0fb889fd71821 "00378942b7f4ae9b60c14b3363920e6b04d84ad237f34cd7\
            ec2848bca4e776956c4b07706172656e7473000200000000010000000000000000"
            files.homes.dbe91722666af6a3.home.dbe91722666af6a3 "004508d46f2cd3c3171bc749b26a22390189cf757c2f2c7c\
            0db4d27e36252371957d04686f6d650110686f6d652e6578616d706c652e6f72670000000000000000000000000001"
            files.homes.dbe91722666af6a3.invitation.73162183c41f0aa4 "010509090909090909090909090909090666726965\
            6e64000000000000000000000000003c00"
            files.homes.dbe91722666af6a3.invitation.8834b5ac6da06c35 "010009090909090909090909090909090770617265\
            6e7473020000000000000000000000003c0128b0fb889fd71821"
            files.homes.dbe91722666af6a3.removed.070605c126b33577 "01"
            files.homes.key "0101010707070707070707070707070707070707070707070707070707070707"
            """
        let values = entries.split(separator: "\n").map { $0.split(separator: " ") }.map {
            SettingEdit(SettingKey($0[0].split(separator: ".").map(String.init)), to: String($0[1]))
        }
        let stored = StoredHomes(SettingValues().applying(values))
        #expect(try #require(stored.linked).own.addresses.map(\.description) == ["home.example.org"])
        #expect(stored.linked?.others.map(\.name) == ["parents"] && stored.linked?.others.first?.role == .follower)
        #expect(stored.linked?.peers.map(\.name) == ["parents", "vps"])
        #expect(stored.openInvitations.map(\.name) == ["friend"] && stored.invitations.count == 2)
    }
}
