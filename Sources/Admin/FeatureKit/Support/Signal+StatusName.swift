package import NodeCore

extension Signal {
    /// The machine-readable name in reports.
    package var statusName: String { SignalTable.row(self).name.split(separator: " ").joined(separator: "_") }
}
