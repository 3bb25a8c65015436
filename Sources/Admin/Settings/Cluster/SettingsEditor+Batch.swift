public import ClusterState

/// Changes to several settings at once.
extension SettingsEditor {
    /// Returns the edits for these calls of ``set(_:to:)``, or of ``unset(_:)`` where `text` is nil. Only their combined
    /// result has to be valid. An error has all problems, each with the path of its setting.
    public func set(_ assignments: [(path: String, text: String?)]) throws(SettingsEditError) -> [SettingEdit] {
        var next = values
        var problems: [ConfigurationProblem] = []
        for (path, text) in Self.convertingPasted(assignments) {
            var step = SettingsEditor(file: file, values: next)
            step.defersValidation = true
            do throws(SettingsEditError) {
                if let text {
                    next = next.applying(try step.set(path, to: text))
                } else {
                    next = next.applying(try step.unset(path))
                }
            } catch .invalid(let found) {
                problems += found
            } catch {
                throw error
            }
        }
        let edits = Set(values.keys).union(next.keys).sorted().filter { values[$0] != next[$0] }
            .map { SettingEdit($0, to: next[$0]) }
        for secret in SettingDefinition.secrets where next[secret.settingKey] != nil {
            guard let provider = secret.rules.providerKey.map({ SettingKey([secret.section, $0]) }),
                let old = values[provider], let new = next[provider], old != new,
                assignments.allSatisfy({ Self.keys([secret.settingKey], at: $0.path).isEmpty })
            else { continue }
            let problem = SettingProblem("belongs to the previous provider", advice: "Set the new one's secret, too.")
            problems.append(ConfigurationProblem(problem, at: secret.path))
        }
        guard problems.isEmpty else { throw .invalid(problems + check(edits).errors.map(\.problem)) }
        try validate(edits)
        return edits
    }

    /// Converts the plain settings of each section together, because one pasted address can set several.
    private static func convertingPasted(_ assignments: [(path: String, text: String?)]) -> [(
        path: String, text: String?
    )] {
        var sections: [String: PastedSettings.Table] = [:]
        for (name, text) in assignments {
            guard let path = try? SettingPath(name), case .plain(let row) = path else { continue }
            sections[row.section, default: [:]][row.key] = text.flatMap { try? parse($0, as: row.type, for: path) }
        }
        var result = assignments
        for (section, typed) in sections {
            let converted = PastedSettings.converting(typed, in: section)
            for key in Set(typed.keys).union(converted.keys) where converted[key] != typed[key] {
                result.append(("\(section).\(key)", converted[key]?.line))
            }
        }
        return result
    }
}
