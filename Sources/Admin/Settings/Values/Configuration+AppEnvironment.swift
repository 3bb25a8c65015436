extension Configuration.App {
    private static let maxVariables = 100
    private static let maxVariableNameLength = 128
    private static let maxVariableSize = 16 << 10
    /// The variables that Bramble and systemd set, and that the program or its deployment relies on.
    private static let reservedVariables = ["APP", "MEMORY", "PORT", "RELEASE", "STATE_DIRECTORY"]

    /// Parses `env`. Error messages include neither a value nor an invalid name, which may be a misplaced value.
    static func parseEnvironment(_ node: TOMLNode) throws(SettingProblem) -> [String: String] {
        guard let variables = node.fields else {
            throw SettingProblem(
                "must be names with values, such as { DATABASE_URL = \"…\" }; this is \(node.typeDescription)")
        }
        guard variables.count <= maxVariables else {
            throw SettingProblem("has \(variables.count) variables, but the limit is \(maxVariables)")
        }
        var environment: [String: String] = [:]
        for (name, node) in variables.sorted(by: { $0.key < $1.key }) {
            guard isVariableName(name) else {
                throw SettingProblem(
                    "has a name that isn't allowed",
                    advice: "Use 1 to \(maxVariableNameLength) letters, digits and underscores, and don't start with "
                        + "a digit.")
            }
            guard !reservedVariables.contains(name) else {
                throw SettingProblem("can't have \(name), because Bramble sets it", advice: "Use another name.")
            }
            guard let value = node.text else {
                throw SettingProblem("has no text in quotes for \(name), but \(node.typeDescription)")
            }
            guard node != SecretMask.node else { throw SecretMask.problem(for: name) }
            guard value.utf8.count <= maxVariableSize, !value.utf8.contains(0) else {
                throw SettingProblem("must have at most \(maxVariableSize >> 10) KB and no zero byte for \(name)")
            }
            // systemd would refuse the value, and write it to the log.
            guard !value.unicodeScalars.contains(where: \.properties.isNoncharacterCodePoint) else {
                throw SettingProblem(
                    "has a Unicode noncharacter for \(name)", advice: "Encode the value, as in Base64.")
            }
            environment[name] = value
        }
        return environment
    }

    private static func isVariableName(_ name: String) -> Bool {
        TOMLNode.isBareKey(name) && !name.contains("-") && name.first?.isNumber == false
            && name.utf8.count <= maxVariableNameLength
    }
}
