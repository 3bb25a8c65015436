internal import Glibc
internal import Wire

/// Inserts a cluster key into a `bramble.toml` and preserves the rest of the file.
public enum KeyInsertion {
    /// Returns `text` with the key added under `[cluster]`. Throws if it already has a key or can't be edited.
    static func insert(_ key: ClusterKey, into text: String, file: String) throws(FileEditError) -> String {
        var editor = SettingEditor(text, file: file)
        for name in ["key", "keys"] where try editor.has("cluster", name) {
            let line = (try? TOMLDocument(text))?.locator.line(of: "cluster.\(name)").map { ":\($0)" } ?? ""
            throw FileEditError(
                "\(file)\(line): there is already a cluster key, so it wasn't replaced. "
                    + "`bramble key rotate` changes the key while the cluster runs.")
        }
        try editor.set("cluster", "key", to: "\"\(key.text)\"")
        return editor.text
    }

    /// Atomically inserts the key into the file at `path`, creating the file if needed.
    static func insert(_ key: ClusterKey, intoFileAt path: String) throws(FileEditError) {
        var content = EncodedText("")
        if access(path, F_OK) == 0 || errno != ENOENT {
            do throws(ConfigurationProblem) {
                content = try ConfigurationFile(path).readDecoded().content
            } catch {
                throw FileEditError("\(error)")
            }
        }
        content.text = try insert(key, into: content.text, file: path)
        do throws(FileEditError) {
            try AtomicFileReplacement(of: path, with: content.bytes).commit()
        } catch {
            throw error.appending("Nothing was changed.")
        }
    }
}
