import ClusterState
import HomeRecords
import Homes
import Wire

/// Targets for what another home sends on a link, and for invitation codes.
extension FuzzTarget {
    /// A home that has admitted a full home and a follower, and the code of the latter.
    private static let inviter: (editor: HomeEditor, code: InvitationCode)? = {
        let identities = (1...3).compactMap { HomeIdentity(privateKey: [UInt8](repeating: $0 << 3, count: 32)) }
        var editor = HomeEditor(StoredHomes(), spareIdentity: identities[0])
        let codes = zip(identities.dropFirst(), [Home.Role.full, .follower]).compactMap { guest, role in
            let secret = InvitationSecret(Array(guest.publicKey.prefix(InvitationSecret.size)))
            let invitation = Invitation(
                secret: secret, name: "home-\(role.rawValue)", role: role, createdAt: 0, lifetime: 1)
            let code = try? editor.invite(invitation, addresses: [HomeAddress(ip: .v6(1, 2), port: 8443)])
            _ = try? editor.admit(guest.publicKey, addresses: [], with: secret)
            return code
        }
        return codes.last.map { (editor, $0) }
    }()

    static let invitationCode = FuzzTarget("invitation-code", maxLength: 600) {
        [inviter?.code.text, "http://[2001:db8::7]:81", "home.example.org:8443"].map { Array(($0 ?? "").utf8) }
    } check: { bytes throws(Violation) in
        let text = String(decoding: bytes, as: UTF8.self)
        if let address = HomeAddress(text) {
            try require(HomeAddress(address.description) == address, "an address changes on the way")
            try require(address.authority.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }, "a host that breaks its header")
        }
        guard let code = try? InvitationCode(text) else { return }
        try require((try? InvitationCode(code.text)) == code, "a code changes on the way")
    }

    static let homeMessage = FuzzTarget("home-message", maxLength: 2000) {
        let list = inviter?.editor.stored.linked?.list ?? HomeList()
        let announcement = HomeMessage.Announcement(
            list: list, publicAddresses: [HomeAddress(ip: .v4(1))], seenAddress: .v4(2))
        let messages: [HomeMessage] = [
            .announcement(announcement), .join(publicKey: [UInt8](repeating: 9, count: 32), addresses: []),
            .admitted(list),
            .refused(.used),
        ]
        return messages.map(\.encoded)
    } check: { bytes throws(Violation) in
        guard let message = try? HomeMessage(decoding: bytes) else { return }
        try require((try? HomeMessage(decoding: message.encoded)) == message, "a message changes on the way")
        guard case .announcement(let announcement) = message else { return }
        let start = try require(inviter?.editor, "no homes")
        let before = try require(start.stored.linked, "no homes")
        for sender in before.others {
            var editor = start
            editor.merge(announcement.list, from: sender.id)
            let after = try require(editor.stored.linked, "this home is gone")
            let names = after.list.active.map(\.name)
            try require(names.count <= HomeList.maxCount && Set(names).count == names.count, "the homes are \(names)")
            try require(names.allSatisfy(Home.isValidName), "an invalid name")
            let values = SettingValues().applying(editor.stored.edits(from: StoredHomes()))
            try require(StoredHomes(values).linked == after, "the list changes in the settings")
            guard sender.followsOnly else { continue }
            let others = [before, after].map { $0.list.all.filter { $0.id != sender.id } }
            try require(
                others[0] == others[1] && after.list[sender.id]?.role == sender.role, "a follower made a change")
        }
    }

    static let linkFrames = FuzzTarget("link-frames", maxLength: 2000) {
        var sender = LinkMultiplexer()
        sender.enqueue(
            RequestMessage(id: 1, .request(.probe, home: HomeID(2), body: [3])).encoded, on: .requests, id: 1)
        sender.enqueue(RequestMessage(id: 1, .response([4])).encoded, on: .requests, id: 2)
        var bytes = LinkMultiplexer.keepaliveFrame + [3, 0, 0, 1, 7, 3, 2, 0, 4, 0, 0, 0, 0]
        while let frame = sender.nextFrame() { bytes += frame.bytes }
        return [bytes]
    } check: { bytes throws(Violation) in
        var (whole, split) = (LinkMultiplexer(), LinkMultiplexer())
        let isValid = (try? whole.receive(bytes)) != nil
        try require(bytes.allSatisfy { (try? split.receive([$0])) != nil } == isValid, "validity depends on the cuts")
        var count = 0
        for channel in LinkChannel.allCases {
            while let message = whole.takeMessage(on: channel) {
                try require(split.takeMessage(on: channel) == message, "a message depends on the cuts")
                count += message.count
                guard let request = try? RequestMessage(decoding: message) else { continue }
                try require((try? RequestMessage(decoding: request.encoded)) == request, "a request changes on the way")
            }
        }
        try require(count <= bytes.count, "more bytes come out than went in")
    }
}
