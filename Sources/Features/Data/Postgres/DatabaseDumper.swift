internal import FeatureKit
internal import LinuxPlatform
internal import Wire

/// Dumps and restores the databases for backups, as the app's own role. Any node can do that.
struct DatabaseDumper: Job, SharedDataAccess {
    let context: any FeatureContext
    let state: LatestValue<DataState>

    /// How long a failover may hold up a backup, and a first start a restore.
    private static let maxWait = (dump: Duration.seconds(60), restore: Duration.seconds(600))

    var kind: SharedDataKind { .database }

    var sizes: [String: UInt64] {
        let (home, sizes) = (DataHome(context), state.value.lastCluster?.databases)
        // Without a plan, there has never been a database.
        let apps =
            state.value.plan == nil
            ? [] : home.databases(at: .here) + home.databases(at: .open).filter { sizes?[$0] != nil }
        return Dictionary(apps.map { ($0, sizes?[$0] ?? 0) }) { first, _ in first }
    }

    func dump(of app: String, to sink: (ArraySlice<UInt8>) async throws -> Void) async throws -> String? {
        guard let login = await login(of: app, within: Self.maxWait.dump) else {
            try Task.checkCancellation()
            return "it has no primary"
        }
        return try await HelperStream.read("dump \(login)", to: sink)
    }

    func restore(_ app: String, fromFile path: String) async -> String? {
        let home = DataHome(context)
        guard (home.databases(at: .here) + home.databases(at: .open)).contains(app) else {
            return "the settings give the app no database in this home"
        }
        guard let login = await login(of: app, within: Self.maxWait.restore) else {
            return "it hasn't started. `bramble database list` says why"
        }
        do throws(DataFailure) {
            try await HelperStream.write("restore \(login)") { try await HelperStream.read(file: path, to: $0) }
        } catch {
            return error.reason
        }
        return nil
    }

    /// Waits until the database takes writes, and returns its name and password for the helper.
    private func login(of app: String, within timeout: Duration) async -> String? {
        let deadline = MonotonicClock.now().advanced(by: timeout)
        while state.value.primary == nil || state.value.lastCluster?.databases?[app] == nil {
            guard MonotonicClock.now() < deadline, await sleepUnlessCancelled(.milliseconds(250)) else { return nil }
        }
        let name = AppDatabase(of: app).name
        return state.value.plan.map { "\(name) \($0.password(of: name))" }
    }
}
