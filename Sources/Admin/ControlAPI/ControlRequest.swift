public import ClusterState
internal import Settings
public import Wire

/// A command sent to the daemon's control socket, as one line of JSON.
///
/// `{"command":"status"}`, `{"command":"identify","node":"pi-oak"}`, `{"command":"drain"}`.
public enum ControlRequest: Hashable, Sendable {
    /// Returns the node's status report.
    case status
    /// Returns the visit statistics of all nodes for the last day.
    case visits
    /// Blinks the lights of a node (given by ID, ID prefix or name) for `seconds`: nil for the default, 0 to stop.
    case identify(node: String, seconds: UInt16? = nil)
    /// Polls the result of an `identify` request, by the number in `ControlReply.pending`.
    case identifyResult(number: UInt32)
    /// Takes a node (given by ID, ID prefix or name; nil for the local node) out of service without failing requests.
    case drain(node: String?)
    /// Puts a drained node back into service.
    case resume(node: String?)
    /// Stops sending requests to one app on a node, as long as another node can serve the app.
    case drainApp(String, node: String?)
    /// Resumes sending requests to a drained app.
    case resumeApp(String, node: String?)
    /// Gives up one floating address (nil for all) while staying in service.
    case resign(address: String?)
    /// Removes a permanently gone member (given by ID, ID prefix or name) from every node's member list.
    case forget(node: String)
    /// Generates a new cluster key and distributes it to every member.
    case rotateKey
    /// Drops every cluster key but the newest; with `force`, even if that locks members out.
    case dropKey(force: Bool)
    /// Admits the node that is requesting to join with this fingerprint.
    case admit(fingerprint: String)
    /// Opens or closes the pairing window, or requests to join another cluster.
    case pair(PairingAction)
    /// Rolls all nodes back to a release (given by number or ID prefix; nil for the previous one). `site` selects a
    /// host's own site; nil for the main site.
    case rollBack(release: String?, site: HostName? = nil)
    /// Deletes a release and its files on all nodes.
    case removeRelease(release: String, site: HostName? = nil)
    /// Returns the secret URL of a draft (given by ID prefix) as the reply's message.
    case draftURL(release: String, site: HostName? = nil)
    /// Removes a host's own site, so that the host serves the main site again.
    case removeSite(site: HostName)
    /// Removes an app's program, if it has one, and deletes its state folder on all nodes.
    case purgeApp(String)
    /// Registers a token by its SHA-256 digest in hexadecimal.
    case newToken(name: String, digest: String, scope: TokenScope = .sites)
    /// Changes the dashboard's passwords and sessions.
    case access(AccessRequest)
    /// Sets up Route 53's own failover records for the names in `[dns]`, or removes them.
    case route53Failover(isOn: Bool)
    /// Lists the tokens.
    case tokens
    /// Revokes the tokens with this name.
    case revokeToken(name: String)
    /// Returns a report on the certificate that clients get.
    case certificate
    /// Requests a new certificate from the ACME server now.
    case renewCertificate
    /// Finds out whether visitors from the Internet reach the site with this name; nil for the first in the settings.
    case checkOutside(name: HostName?)
    /// Returns the vitals, the traffic or the events of all nodes.
    case telemetry(TelemetryRequest)
    /// Syncs the mirrors, or waits for them.
    case mirror(MirrorRequest)
    /// Reloads the configuration.
    case reload
    /// Reads or changes the cluster's settings.
    case settings(SettingsRequest)
    /// Shows, replaces or confirms the recovery key for backups.
    case backup(BackupRequest)
    /// Restores a file that was sent before, or decides about what waits after a restore.
    case restore(RestoreRequest)
    /// Lists, links or removes homes.
    case home(HomeRequest)
    /// Polls or deploys a source, or returns its log or its deploy key.
    case source(SourceRequest)
    /// Returns the address and the secret of a source's webhook.
    case webhook(source: String)
    /// Sends a test message to the alert with this name, or to all of them and the heartbeat.
    case testAlert(name: String?)
    /// Dismisses the current advice with this code, or shows it again.
    case dismiss(code: String, isUndo: Bool)
    /// Returns the latest log lines of one or all nodes.
    case logs(LogRequest)
    /// Restarts a node's machine, or switches it off.
    case power(PowerRequest)
    /// Starts a nightly backup, or lists or reads the stored ones.
    case nightly(NightlyRequest)
    /// Starts, follows, cancels or rolls back an update of the cards' system.
    case update(UpdateRequest)
    /// Returns the support file.
    case support
    /// Starts, follows or ends a drill.
    case drill(DrillRequest)

    /// The action of a `pair` request.
    public enum PairingAction: Hashable, Sendable {
        /// Opens the pairing window, in which nodes without a key can join.
        case open
        /// Closes the pairing window.
        case close
        /// Requests that this node and its whole cluster join the cluster of the node with this fingerprint.
        case join(fingerprint: String)
    }

    /// How long `purgeApp` waits for the running nodes.
    public static let purgeTimeout = Duration.seconds(20)
    /// The maximum length of a request line in bytes, except for `settings` and `drill`.
    public static let maxLineLength = 4096
    /// The maximum length of a `settings` request in bytes. It has room for two documents of 1 MiB with their escapes.
    public static let maxSettingsLineLength = 4 << 20

    /// The reason why a line isn't a valid request; sent back to the client.
    public struct ParseError: Error, Hashable, Sendable, CustomStringConvertible {
        /// The error message.
        public let description: String
    }

    /// Parses a request line. Never traps on any input, and error messages escape terminal control characters.
    public init(line: String) throws(ParseError) {
        guard line.utf8.count <= Self.maxSettingsLineLength else {
            throw ParseError(description: "the request is longer than \(Self.maxSettingsLineLength >> 20) MiB")
        }
        guard let payload = try? TypedInput.decode(RequestPayload.self, from: line.utf8) else {
            throw ParseError(description: "the request isn't a JSON object with a \"command\"")
        }
        guard ["config", "drill"].contains(payload.command) || line.utf8.count <= Self.maxLineLength else {
            throw ParseError(description: "the request is longer than \(Self.maxLineLength) bytes")
        }
        self = try payload.request()
    }

    /// Parses an `identify` duration such as "60s" or "5min"; nil unless it is 1 to 3600 whole seconds.
    public static func parseIdentifySeconds(_ text: String) -> UInt16? {
        guard let duration = DurationFormat.parse(text), duration.components.attoseconds == 0,
            (1...3600).contains(duration.components.seconds)
        else { return nil }
        return UInt16(duration.components.seconds)
    }

    /// The request as one line of JSON, without the newline.
    public var line: String {
        get throws { try JSONCoding.string(RequestPayload(self)) }
    }

}
