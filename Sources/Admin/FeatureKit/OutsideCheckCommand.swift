package import OperatorTools
package import Wire

/// The feature that executes `bramble check --outside`.
package protocol OutsideCheckCommand: Feature {
    /// Asks the daemon, prints the result, and throws the exit code unless it is 0.
    static func checkOutside(_ name: HostName?, json: Bool, options: DaemonOptions) throws
}
