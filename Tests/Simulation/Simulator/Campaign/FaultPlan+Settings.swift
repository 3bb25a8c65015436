import ClusterState
import Wire

extension FaultKind {
    /// The kinds that change the cluster's settings.
    static let settingsKinds: [FaultKind] = [.set, .protect, .undo, .file]
}

/// Changes of the settings. They have a generator of their own, so they are added to a seed's other faults without
/// changing those.
extension FaultPlan {
    /// Few names, so that changes on two sides of a partition often concern the same setting.
    private static let names = ["port", "name", "app"]
    private static let paths = ["/old", "/a", "/b", "/c"]

    /// Returns the file that a host's card comes with in this seed: a blank one, or one of two old ones.
    static func firstFile(seed: UInt64, host: HostID) -> SettingValues {
        var random = SeededGenerator(seed: seed ^ 0xF11E ^ UInt64(host.index) << 32)
        let files: [[SettingEdit]] = [
            [], [.setting("port", to: "first"), .protection(of: "/old")],
            [.setting("port", to: "other"), .setting("name", to: "first")],
        ]
        return SettingValues().applying(files.randomElement(using: &random) ?? [])
    }

    /// Returns about one change a second. Half of them come just before or after one of `others`.
    static func settingsSteps(seed: UInt64, hosts: Int, length: Duration, kinds: [FaultKind], near others: [Step])
        -> [Step]
    {
        var random = SeededGenerator(seed: seed ^ 0x5E77)
        var steps: [Step] = []
        var next = Duration.zero
        while let kind = kinds.randomElement(using: &random) {
            next += .milliseconds(Int.random(in: 10...2000, using: &random))
            guard next < length else { break }
            let anchor = Bool.random(using: &random) ? others.randomElement(using: &random) : nil
            let at =
                anchor.map { max(.zero, $0.at + .milliseconds(Int.random(in: -100...100, using: &random))) } ?? next
            let id = HostID(Int.random(in: 0..<hosts, using: &random))
            let edit = randomEdit(kind, value: "v\(steps.count)", &random)
            guard kind == .file else {
                steps.append(Step(at: at, fault: .intervene(.changeSettings([edit]), id)))
                continue
            }
            let downtime = Duration.milliseconds(Int.random(in: 1...2000, using: &random))
            steps += [
                Step(at: at, fault: .editFile(edit, id)), Step(at: at + downtime, fault: .start(id, keepingDisk: true)),
            ]
        }
        return steps
    }

    private static func randomEdit(_ kind: FaultKind, value: String, _ random: inout SeededGenerator) -> SettingEdit {
        let (name, path) = (names.randomElement(using: &random) ?? "", paths.randomElement(using: &random) ?? "")
        let isVariant = Int.random(in: 0..<4, using: &random) == 0
        return switch kind {
        case .protect: .protection(of: path, !isVariant)
        case .undo: .setting(name, to: isVariant ? SettingsDaemon.refusedValue : SettingsDaemon.harmfulPrefix + value)
        case .file: isVariant ? .protection(of: path) : .setting(name, to: value)
        default: .setting(name, to: isVariant ? nil : value)
        }
    }
}

extension FaultCounters {
    /// Counts a command's change under the kind of fault that makes such changes.
    mutating func count(_ edits: [SettingEdit]) {
        let isBad = edits.compactMap(\.value).contains {
            $0 == SettingsDaemon.refusedValue || $0.hasPrefix(SettingsDaemon.harmfulPrefix)
        }
        if isBad {
            badChanges += 1
        } else if edits.contains(where: \.key.isProtection) {
            protectionChanges += 1
        } else {
            settingChanges += 1
        }
    }
}

extension SimulatedNetwork {
    /// Ends the host's process and appends a line to its file, as a person does who puts the card into a PC.
    mutating func editFile(_ edit: SettingEdit, on id: HostID) {
        crash(id)
        counters.fileEdits += 1
        addTrace("the file of \(id) gets \(edit.text)")
        machines[id.index].disk[SettingsFile.name, default: []] += SettingsFile.line(for: edit)
    }
}
