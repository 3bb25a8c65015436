import Simulator
import Wire

/// The JSON that `Tests/Lab/bench_curves.py` reads. Times are in milliseconds of virtual time.
struct CurvesReport: Encodable {
    struct Summary: Encodable {
        let median: Double
        let max: Double

        /// Nil if `times` is empty.
        init?(_ times: [Duration]) {
            let sorted = times.sorted()
            guard let last = sorted.last else { return nil }
            median = sorted[sorted.count / 2].milliseconds
            max = last.milliseconds
        }
    }

    struct Point: Encodable {
        let nodes: Int
        let runs: Int
        let firstSuspicion: Summary?
        let confirmedDeath: Summary?
        let join: Summary?
        let heal: Summary?
        let bytesPerSecond: Double
        let packetsPerSecond: Double

        init(_ point: ClusterCurves.Point) {
            nodes = point.nodes
            runs = point.runs
            firstSuspicion = Summary(point.firstSuspicion)
            confirmedDeath = Summary(point.confirmedDeath)
            join = Summary(point.join)
            heal = Summary(point.heal)
            bytesPerSecond = point.bytesPerSecond
            packetsPerSecond = point.packetsPerSecond
        }
    }

    /// The detection time for simultaneous crashes.
    struct Correlated: Encodable {
        let nodes: Int
        let crashes: Int
        let runs: Int
        let confirmedDeath: Summary?

        init(nodes: Int, crashes: Int, deaths: [Duration]) {
            self.nodes = nodes
            self.crashes = crashes
            runs = deaths.count
            confirmedDeath = Summary(deaths)
        }
    }

    struct FalseDeath: Encodable {
        let `protocol`: String
        let weather: String
        let nodes: Int
        let nodeHours: Double
        let suspicions: Int
        let falseDeaths: Int

        init(_ counts: FalseDeaths.Counts) {
            `protocol` = counts.variant.rawValue
            weather = counts.impairment.rawValue
            nodes = counts.nodes
            nodeHours = counts.nodeTime.milliseconds / 3_600_000
            suspicions = counts.suspicions
            falseDeaths = counts.deaths
        }
    }

    let seeds: Int
    var curves: [Point] = []
    var correlated: [Correlated] = []
    var falseDeaths: [FalseDeath] = []
}

extension Duration {
    fileprivate var milliseconds: Double { Double(wholeNanoseconds) / 1e6 }
}
