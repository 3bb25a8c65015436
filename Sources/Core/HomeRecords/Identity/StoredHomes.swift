public import ClusterState
internal import Wire

/// What a cluster keeps about homes, as hidden entries of its settings. They include secrets.
///
/// | key below `files.homes` | value, in hexadecimal digits |
/// |---|---|
/// | `key` | this home's private key |
/// | `join` | a ``PendingJoin`` |
/// | `copying` | this home's ID, while ``SettingRegisters/awaitsFirstCopy(_:)`` |
/// | `live.PATH.NODE` | see `ClosedPages` |
/// | `offset`, `revision.KEY` | see `SettingRevisions`; in decimal digits |
/// | `OWN.home.ID` | a ``Home`` |
/// | `OWN.removed.ID` | its membership, in a key of its own, so that no concurrent edit of the entry undoes a removal |
/// | `OWN.invitation.ID` | an ``Invitation`` |
///
/// `OWN` is this home's ID. So if two parts of a split cluster each create an identity, their lists don't mix.
public struct StoredHomes: Hashable, Sendable {
    /// This home and the others; nil until a command has named this home.
    public package(set) var linked: LinkedHomes?
    /// This home's invitations, sorted by ID.
    public package(set) var invitations: [Invitation] = []
    /// The join that has started.
    public package(set) var pendingJoin: PendingJoin?

    /// Reads the entries among a cluster's settings. Damaged and unknown ones are ignored.
    public init(_ values: SettingValues = [:]) {
        func reader(_ parts: String...) -> ByteReader { ByteReader(hiddenValue: values[Self.key(parts)]) }
        var (key, join) = (reader("key"), reader("join"))
        pendingJoin = try? join.readPendingJoin()
        guard let identity = try? key.readIdentity() else { return }
        func readers(_ kind: String) -> [ByteReader] {
            let prefix = Self.key(["\(identity.id)", kind]).parts
            return values.keys.filter { $0.parts.starts(with: prefix) }.sorted().map {
                ByteReader(hiddenValue: values[$0])
            }
        }
        var list = HomeList()
        for var entry in readers("home") {
            guard var home = try? entry.readHome() else { continue }
            var removal = reader("\(identity.id)", "removed", "\(home.id)")
            if let state = try? removal.readInteger(UInt8.self) {
                home.advance(to: Home.Membership(rawValue: state) ?? .removalConfirmed)
            }
            list.insert(home)
        }
        linked = LinkedHomes(identity: identity, list: list)
        for var entry in readers("invitation") {
            if let invitation = try? entry.readInvitation() { invitations.append(invitation) }
        }
    }

    /// The invitations that no home has used yet.
    public var openInvitations: [Invitation] { invitations.filter { $0.usedBy == nil } }

    /// The join that the inviter may complete by dialing this home.
    public var waitingJoin: PendingJoin? { pendingJoin?.isWaiting == true ? pendingJoin : nil }

    /// The ID under which this home takes part in links; nil if no other home has a reason to connect.
    public var linkID: HomeID? {
        if let linked, !linked.peers.isEmpty || !openInvitations.isEmpty { return linked.own.id }
        return waitingJoin?.identity.id
    }

    /// Returns the edits that turn `old` into this state.
    public func edits(from old: StoredHomes) -> [SettingEdit] {
        let (before, after) = (old.values, values)
        return Set(before.keys).union(after.keys).sorted().filter { before[$0] != after[$0] }.map {
            SettingEdit($0, to: after[$0])
        }
    }

    private var values: SettingValues {
        var values = SettingValues()
        func set(_ parts: String..., write: (inout ByteWriter) -> Void) {
            var writer = ByteWriter()
            write(&writer)
            values[Self.key(parts)] = writer.hiddenValue
        }
        if let pendingJoin { set("join") { $0.writePendingJoin(pendingJoin) } }
        guard let linked else { return values }
        let own = "\(linked.own.id)"
        set("key") { $0.writeBytes(linked.identity.privateKey) }
        for home in linked.list.all {
            set(own, "home", "\(home.id)") { $0.writeHome(home) }
            if home.isRemoved { set(own, "removed", "\(home.id)") { $0.writeInteger(home.membership.rawValue) } }
        }
        for invitation in invitations {
            set(own, "invitation", invitation.secret.id) { $0.writeInvitation(invitation) }
        }
        return values
    }

    private static func key(_ parts: [String]) -> SettingKey { SettingKey(SettingKey.homesPrefix + parts) }
}
