internal import ClusterState
internal import ControlAPI
internal import NodeCore
internal import Settings
internal import Wire

/// The commands for pairing, by which a node that lacks the cluster key obtains it.
extension NodeCommands {
    /// Admits the node with this fingerprint to the cluster.
    func admit(_ fingerprint: String) -> ControlReply {
        do throws(PairingError) {
            let (other, actions) = try driver.node.admit(fingerprint, at: now)
            driver.perform(actions)
            var reply = ControlReply.success(
                "\(TerminalText.escape(other.name)) (\(other.key.fingerprint)) at \(other.address.ip) gets the cluster's "
                    + "key and joins in a moment. If it doesn't, it's waiting for the node that you chose there with "
                    + "`bramble pair join`: run this command on that node")
            reply.key = other.key.fingerprint
            if other.hasPrivatePages {
                reply.exposure = PrivatePageExposure(
                    node: other.name, after: driver.node.snapshot.settings.shared.number)
                reply.warning = reply.exposure?.warning
            }
            return reply
        } catch {
            return .failure(Self.errorMessage(error, driver.node.snapshot.pairing))
        }
    }

    /// Opens or closes pairing, or asks to join another cluster.
    func pair(_ request: ChangePairing) -> ControlReply {
        do throws(PairingError) {
            switch request.action {
            case .open:
                driver.perform(try driver.node.openPairing(at: now))
                return .success("nodes without a key can join this cluster for the next three minutes")
            case .close:
                driver.perform(try driver.node.closePairing(at: now))
                return .success("from now on, a node can join this cluster only with `bramble admit`")
            case .join:
                let other = request.fingerprint ?? ""
                driver.perform(try driver.node.requestAdmission(by: other, at: now))
                let fingerprint = driver.node.snapshot.pairing?.fingerprint ?? ""
                var reply = ControlReply.success(
                    "for the next three minutes, this node asks to join the cluster of the node with the fingerprint "
                        + "\(other). Run `bramble admit \(fingerprint)` there. The other nodes of this cluster join too"
                )
                let configuration = driver.configuration
                if !configuration.protect.isEmpty {
                    reply.exposure = PrivatePageExposure(
                        node: configuration.node.name, paths: configuration.protect.map(\.path))
                    reply.warning = reply.exposure?.warning
                }
                return reply
            }
        } catch {
            return .failure(Self.errorMessage(error, driver.node.snapshot.pairing))
        }
    }

    private static func errorMessage(_ rejection: PairingError, _ status: PairingStatus?) -> String {
        switch rejection {
        case .disabled:
            return
                "bramble.toml has `pairing = false` in [cluster]. Nothing was changed. Remove that line and reload "
                + "bramble, or give the other node the key from `sudo bramble key show`"
        case .unknownFingerprint(let fingerprint):
            let applicants = status?.awaitingAdmission ?? []
            guard !applicants.isEmpty else {
                return
                    "no node is asking to join, so there is none with the fingerprint \(fingerprint). Nothing was "
                    + "changed. A node asks when it is new and has no key. To make any other node "
                    + "ask, run `bramble pair join \(status?.fingerprint ?? "")` there; the nodes that it has found "
                    + "join too"
            }
            let names = applicants.map { "\($0.key.fingerprint) (\(TerminalText.escape($0.name)), \($0.address.ip))" }
            return
                "none of the nodes that are asking to join has the fingerprint \(fingerprint). Nothing was changed. "
                + "These nodes are asking: "
                + HumanFormat.list(names)
        case .alreadyInGroup:
            return
                "that fingerprint belongs to this node or to another node of its cluster. Nothing was changed. Use the "
                + "fingerprint of a node in the cluster that you want to join: `bramble status` there shows it"
        case .keyIsConfigured:
            return
                "this node's cluster key is set in bramble.toml, so pairing can't change it. Nothing was changed. Put "
                + "the other cluster's key there, and run `systemctl reload bramble`"
        case .tooManyKeys(let count):
            return
                "this node's cluster already has \(count) keys, and there may be no room for the other cluster's keys "
                + "as well. Nothing was changed. First drop the old ones with `bramble key drop`"
        case .stopping: return "this node is stopping; ask another one"
        }
    }
}
