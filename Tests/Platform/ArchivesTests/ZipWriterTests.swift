import Archives
import Glibc
import Testing

@Suite struct ZipWriterTests {
    @Test("a large file is written while it is read, and keeps its name")
    func streaming() throws {
        let workshop = try Workshop()
        try workshop.run("head -c 1000000 /dev/urandom > large; touch empty")
        let destination = open(workshop.path + "/out.zip", O_WRONLY | O_CREAT, 0o600)
        defer { close(destination) }
        let zip = try ZipWriter()
        for (name, path) in [("large", "grüße/<b>.bin"), ("empty", "empty")] {
            let file = open("\(workshop.path)/\(name)", O_RDONLY)
            defer { close(file) }
            try zip.addFile(path, from: file, flushingTo: destination)
        }
        #expect(try workshop.bytes("out.zip").count > 800_000)
        try zip.finish()
        try zip.flush(to: destination)
        try workshop.python(
            """
            files = zipfile.ZipFile('out.zip')
            assert files.read('grüße/<b>.bin') == open('large', 'rb').read() and files.read('empty') == b''
            """)
    }
}
