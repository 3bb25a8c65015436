public import Balancing
public import Wire

/// What status pages and statistics learn of the apps.
extension Apps {
    /// What is known of an app.
    public struct Standing: Sendable {
        /// Which app.
        public let route: AppRoute
        /// Its copies, in the order of their nodes.
        public let copies: [CopyStanding]
        /// The servers that answer if no copy can.
        public let backups: [BackupStanding]
        /// How many requests wait until a copy has room for them.
        public let waiting: Int
        /// What was counted of requests that no copy had, since the start.
        public let line: CopyNumbers
    }

    /// What is known of a copy.
    public struct CopyStanding: Sendable {
        /// How it is.
        public let copy: AppCopies.Copy
        /// How many requests of this node's visitors it is answering.
        public let underWay: Int
        /// What it has done for them since the start.
        public let numbers: CopyNumbers
    }

    /// What is known of a server outside the cluster.
    public struct BackupStanding: Sendable {
        /// Its address.
        public let origin: WebOrigin
        /// Why it gets no requests for a moment; nil if it does.
        public let problem: CopyProblem?
        /// How many requests of this node's visitors it is answering.
        public let underWay: Int
        /// What it has done for them since the start.
        public let numbers: CopyNumbers
    }

    /// How it stands with each app, in the order of the alphabet.
    public var standings: [Standing] {
        table.apps.sorted { $0.route.name < $1.route.name }.map { app in
            let copies = zip(app.copies.copies, app.places).map { copy, served in
                CopyStanding(copy: copy, underWay: served.meter.underWay, numbers: served.meter.numbers)
            }
            let backups = zip(app.route.backups, app.backups).map { origin, served in
                BackupStanding(
                    origin: origin, problem: served.meter.problem, underWay: served.meter.underWay,
                    numbers: served.meter.numbers)
            }
            return Standing(
                route: app.route, copies: copies, backups: backups, waiting: app.state.line.count,
                line: app.state.meter.numbers)
        }
    }

    /// Reads all meters. Peaks are those since the last call.
    public func takeReadings() -> [AppStatistics.Reading] {
        table.apps.flatMap { app in
            let name = app.route.name
            let copies = zip(app.copies.copies, app.places).map { copy, served in
                served.meter.read(as: CopyKey(app: name, node: copy.node), isDown: copy.problem != nil)
            }
            let backups = app.backups.enumerated().map { index, served in
                served.meter.read(as: .backup(index, of: name), isDown: served.meter.isResting)
            }
            return copies + backups + [app.state.meter.read(as: .line(of: name), isDown: false)]
        }
    }
}
