internal import FeatureKit
internal import LinuxPlatform
internal import Settings
internal import Wire

/// Dumps and restores the databases for backups, as the app's own role. Any node can do that.
struct DatabaseDumper: Job, DatabaseAccess {
    let context: any FeatureContext
    let state: LatestValue<DataState>

    /// The size of the helper's last line.
    private static let trailerSize = 512
    /// How long a failover may hold up a backup, and a first start a restore.
    private static let maxWait = (dump: Duration.seconds(60), restore: Duration.seconds(600))

    var databaseSizes: [String: UInt64] {
        let (home, sizes) = (DataHome(context), state.value.lastCluster?.databases)
        // Without a plan, there has never been a database.
        let apps = state.value.plan == nil ? [] : home.ownApps + home.names(at: .open).filter { sizes?[$0] != nil }
        return Dictionary(apps.map { ($0, sizes?[$0] ?? 0) }) { first, _ in first }
    }

    func dumpDatabase(of app: String, to sink: (ArraySlice<UInt8>) async throws -> Void) async throws -> String? {
        guard let helper = await connect("dump", app, within: Self.maxWait.dump) else {
            try Task.checkCancellation()
            return "it has no primary"
        }
        return try await withTaskCancellationHandler {
            var tail: [UInt8] = []
            while let bytes = try? helper.receive() {
                tail += bytes
                guard tail.count > Self.trailerSize else { continue }
                try await sink(tail.dropLast(Self.trailerSize))
                tail = tail.suffix(Self.trailerSize)
            }
            try Task.checkCancellation()
            return Self.problem(in: tail)
        } onCancel: {
            helper.close()
        }
    }

    func restoreDatabase(of app: String, fromFile path: String) async -> String? {
        let home = DataHome(context)
        guard home.apps.contains(where: { $0.name == app && home.place(of: $0) != .elsewhere }) else {
            return "the settings give the app no database in this home"
        }
        guard let helper = await connect("restore", app, within: Self.maxWait.restore) else {
            return "it hasn't started. `bramble database list` says why"
        }
        let response = await helper.perform(threadName: "bramble-data") { () throws(SystemError) in
            try helper.exchange(file: path)
        }
        return Self.problem(in: (try? response.get()) ?? [])
    }

    /// Waits until the database takes writes, and sends a command for it.
    private func connect(_ command: String, _ app: String, within timeout: Duration) async -> HelperConnection? {
        let deadline = MonotonicClock.now().advanced(by: timeout)
        while state.value.primary == nil || state.value.lastCluster?.databases?[app] == nil {
            guard MonotonicClock.now() < deadline, await sleepUnlessCancelled(.milliseconds(250)) else { return nil }
        }
        let name = AppDatabase(of: app).name
        guard let plan = state.value.plan, let helper = try? HelperConnection(path: DataHelper.path ?? ""),
            (try? helper.send(Array("\(command) \(name) \(plan.password(of: name))\n".utf8)[...])) == true
        else { return nil }
        return helper
    }

    private static func problem(in trailer: [UInt8]) -> String? {
        let text = String(decoding: trailer, as: UTF8.self).split(whereSeparator: \.isWhitespace).joined(separator: " ")
        return text == "ok"
            ? nil : text.hasPrefix("error ") ? TerminalText.escape(String(text.dropFirst(6))) : "it was interrupted"
    }
}
