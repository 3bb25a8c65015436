internal import ControlAPI
internal import NodeCore
internal import Settings
internal import Wire

/// The commands that rotate and drop cluster keys.
extension NodeCommands {
    /// Starts a key rotation.
    func rotateKey() -> ControlReply {
        let key = ClusterKey.generate()
        do throws(KeyRotationError) {
            driver.perform(try driver.node.rotateKey(to: key, at: now))
        } catch {
            return .failure(Self.errorMessage(error))
        }
        var reply = reach.reply("the new cluster key \(key.fingerprint) is on its way to \(reach.nodes)")
        reply.key = key.fingerprint
        return reply
    }

    /// Drops every key but the newest.
    func dropKey(force: Bool) -> ControlReply {
        let ring = driver.node.keyRing
        let membersWithoutKey = driver.node.snapshot.membersLackingKey
        do throws(KeyRotationError) {
            driver.perform(try driver.node.dropOldKeys(force: force, at: now))
        } catch {
            return .failure(Self.errorMessage(error))
        }
        var text = "started to drop every cluster key except \(ring.newest.key.fingerprint)"
        if !membersWithoutKey.isEmpty {
            text +=
                ". \(HumanFormat.list(membersWithoutKey.map { TerminalText.escape($0.name) })) may not have it: before you start "
                + "bramble there, put the line from `sudo bramble key show` into bramble.toml"
        }
        var reply = ControlReply.success(text)
        reply.key = ring.newest.key.fingerprint
        return reply
    }

    /// Returns the user's message for a rejection: the cause and what to do.
    private static func errorMessage(_ rejection: KeyRotationError) -> String {
        func list(_ names: [String]) -> String {
            HumanFormat.list(names.sorted(by: NameOrder.isBefore).map(TerminalText.escape))
        }
        switch rejection {
        case .rotationInProgress(let names):
            let recipients = names.isEmpty ? "this node's disk" : list(names)
            return
                "the last new key hasn't reached \(recipients) yet. Nothing was changed; `bramble status` shows when it has "
                + "arrived"
        case .unsupportedMembers(let names):
            return
                "this would lock out \(list(names)): the version of bramble there is too old to receive a new key. "
                + "Nothing was changed. Update bramble there first"
        case .tooManyKeys(let count):
            return
                "the cluster already has \(count) keys, and there is no room for more. Nothing was changed. First drop "
                + "the old ones with `bramble key drop`"
        case .nothingToDrop:
            return "there is no older cluster key to drop. If bramble.toml lists older keys, remove them there"
        case .wouldLockOut(let members):
            let names = members.map { "\(TerminalText.escape($0.name)) (\($0.state))" }
            return "this would lock out \(HumanFormat.list(names)): as far as this node knows, the newest key hasn't "
                + "arrived there. Nothing was changed. Start bramble there and wait until the node is a member again. "
                + "If a node never comes back, run `bramble forget` for it, or run this again with --force. If it does "
                + "come back after that, put the line from `sudo bramble key show` into bramble.toml there"
        case .notConverged:
            return "not every node uses the newest key yet. Nothing was changed; try again in a moment"
        case .stopping: return "this node is stopping; ask another one"
        }
    }
}
