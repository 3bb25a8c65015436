package import ClusterState
package import ControlAPI
package import HomeRecords
internal import Settings

extension Home {
    /// How the history and the list of releases name this home as the origin of a change.
    package var origin: String { "the linked home \"\(name)\"" }

    /// Whether this home has the same value of a setting as the others.
    package func shares(_ key: SettingKey) -> Bool {
        key.crossing == .always || key.crossing == .credential && getsCredentials
    }
}

/// Refuses what a home that only follows can't do, because the other homes would undo it.
package struct FollowerRule {
    private let homes: LinkedHomes

    /// Creates the rule; nil unless this home only follows.
    init?(homes: LinkedHomes?) {
        guard let homes, homes.isFollowing else { return nil }
        self.homes = homes
    }

    private var otherHomes: String {
        let names = homes.others.filter { !$0.followsOnly }.map { "\"\($0.name)\"" }
        return names.isEmpty ? "another home" : HumanFormat.list(names, "or")
    }

    /// Why nothing can be published here, starting in lower case.
    package var publishRefusal: String {
        "this home only follows, so it can't publish. It keeps serving what the other homes publish. "
            + "Publish in \(otherHomes)."
    }

    /// Returns why a request is refused; nil if it isn't.
    package func refusal(of request: any ControlOperation, records: SharedRecords?) -> String? {
        guard request.changesLinkedHomes(records ?? SharedRecords()) else { return nil }
        return "nothing was changed, because this home only follows. Run the command in \(otherHomes)"
    }

    /// Returns the end of the sentence "The change can't work on …"; nil if the edits are allowed.
    package func refusal(of edits: [SettingEdit], in store: SettingsStore) -> String? {
        let (registers, values) = (SettingRegisters(store), store.values)
        let refused = edits.first { edit in
            // A path that is private only here can be opened here.
            let opensOwnPath =
                (edit.key.isProtection && edit.value == nil || edit.key.isClosedPagesEntry)
                && !registers.isReceived(edit.key)
            return homes.own.shares(edit.key) && values[edit.key] != edit.value && !opensOwnPath
        }
        return refused.map { "this home, which only follows. Change \($0.key) in \(otherHomes)." }
    }
}
