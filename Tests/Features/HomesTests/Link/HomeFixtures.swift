import HomeRecords
import Homes
import Testing

/// A home for tests, with the steps that commands and links take.
struct EditedHome {
    var stored = StoredHomes()
    private let seed: UInt8
    private var editCount: UInt8 = 0

    init(_ seed: UInt8) { self.seed = seed }

    var linked: LinkedHomes { get throws { try #require(stored.linked) } }
    var otherNames: [String] { stored.linked?.others.map(\.name) ?? [] }

    @discardableResult
    mutating func edit<Value>(_ change: (inout HomeEditor) throws -> Value) throws -> Value {
        editCount += 1
        let spare = try #require(HomeIdentity(privateKey: [1, seed, editCount] + [UInt8](repeating: 7, count: 29)))
        var editor = HomeEditor(stored, spareIdentity: spare)
        let value = try change(&editor)
        stored = editor.stored
        return value
    }

    mutating func invite(_ name: String, role: Home.Role = .full, at guest: [HomeAddress] = []) throws -> InvitationCode
    {
        let secret = InvitationSecret([seed, editCount] + [UInt8](repeating: 9, count: 14))
        let invitation = Invitation(
            secret: secret, name: name, role: role, guestAddresses: guest, createdAt: 0, lifetime: 60)
        return try edit { try $0.invite(invitation, addresses: [try #require(HomeAddress("home.example.org"))]) }
    }

    mutating func join(_ inviter: inout EditedHome, with code: InvitationCode, at time: UInt64 = 0) throws {
        let join = try edit { try $0.beginJoin(code, addresses: []) }
        let list = try inviter.edit {
            try $0.admit(join.identity.publicKey, addresses: [], with: code.secret, at: time)
        }
        try edit { try $0.completeJoin(join, with: list) }
    }

    /// Invites a new home, and tells it the whole list.
    mutating func add(_ name: String, seed: UInt8, role: Home.Role = .full) throws -> EditedHome {
        var guest = EditedHome(seed)
        let code = try invite(name, role: role)
        try guest.join(&self, with: code)
        try guest.hear(self)
        return guest
    }

    /// Merges what another home announces.
    mutating func hear(_ other: EditedHome) throws {
        let (list, sender) = (try other.linked.list(for: linked.own.id), try other.linked.own.id)
        try edit { $0.merge(list, from: sender) }
    }
}
