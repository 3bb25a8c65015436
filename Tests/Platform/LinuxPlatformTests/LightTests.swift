import Glibc
import Testing

@testable import LinuxPlatform

@Suite("Status lights")
struct LightTests {
    private static let triggers = "none kbd-scrolllock [mmc0] timer\n"

    @Test("the ACT light is taken, lit to its full brightness, and given back", arguments: ["ACT", "led0"])
    func activity(name: String) throws {
        let leds = try TemporaryFolder()
        try leds.make("\(name)/trigger", Self.triggers)
        try leds.make("\(name)/brightness", "255")
        try leds.make("\(name)/max_brightness", "255\n")
        do {
            let light = try ActivityLight(directory: leds.path)
            #expect(try leds.text(of: "\(name)/trigger") == "none")
            #expect(try leds.text(of: "\(name)/brightness") == "0")
            try light.set(green: false, yellow: false, red: false, act: true)
            #expect(try leds.text(of: "\(name)/brightness") == "255")
            try light.set(green: true, yellow: true, red: true, act: false)
            #expect(try leds.text(of: "\(name)/brightness") == "0")
            try light.set(green: true, yellow: true, red: true, act: true)
        }
        #expect(try leds.text(of: "\(name)/trigger") == "mmc0")
        #expect(try leds.text(of: "\(name)/brightness") == "0")
    }

    @Test("who is killed leaves a note, by which the light is given back, or taken over")
    func killed() throws {
        let leds = try TemporaryFolder()
        for (file, text) in [("trigger", Self.triggers), ("brightness", "0"), ("max_brightness", "1")] {
            try leds.make("ACT/\(file)", text)
        }
        let note = "\(leds.path)/note"
        // What a killed process leaves: the light as it was, and the note.
        func kill() throws {
            try leds.make("ACT/trigger", "[none] mmc0 timer")
            try leds.make("ACT/brightness", "1")
            try leds.make("note", "mmc0\n")
        }
        do {
            let light = try ActivityLight(directory: leds.path, triggerFile: note)
            #expect(try leds.text(of: "note") == "mmc0\n")
            try light.set(green: false, yellow: false, red: false, act: true)
        }
        #expect(access(note, F_OK) != 0)
        #expect(try ActivityLight.restoreTrigger(directory: leds.path, triggerFile: note) == nil)
        try kill()
        #expect(try ActivityLight.restoreTrigger(directory: leds.path, triggerFile: note) == "mmc0")
        #expect(try leds.text(of: "ACT/trigger") == "mmc0" && leds.text(of: "ACT/brightness") == "0")
        #expect(access(note, F_OK) != 0)
        try kill()
        do { _ = try ActivityLight(directory: leds.path, triggerFile: note) }
        #expect(try leds.text(of: "ACT/trigger") == "mmc0" && leds.text(of: "ACT/brightness") == "0")
        // A trigger that a person has set since is worth more than a note.
        try kill()
        try leds.make("ACT/trigger", "none mmc0 [timer]")
        do { _ = try ActivityLight(directory: leds.path, triggerFile: note) }
        #expect(try leds.text(of: "ACT/trigger") == "timer")
    }

    @Test("a light that showed nothing of the kernel's is dark after its process, however that ended")
    func dark() throws {
        let leds = try TemporaryFolder()
        for (file, text) in [("trigger", "[none] mmc0 timer\n"), ("brightness", "0"), ("max_brightness", "1")] {
            try leds.make("ACT/\(file)", text)
        }
        let note = "\(leds.path)/note"
        do {
            let light = try ActivityLight(directory: leds.path, triggerFile: note)
            try light.set(green: false, yellow: false, red: false, act: true)
            // What a killed process would leave is there now.
            #expect(try leds.text(of: "note") == "none\n")
        }
        #expect(try leds.text(of: "ACT/brightness") == "0")
        try leds.make("ACT/brightness", "1")
        try leds.make("note", "none\n")
        #expect(try ActivityLight.restoreTrigger(directory: leds.path, triggerFile: note) == "none")
        #expect(try leds.text(of: "ACT/brightness") == "0")
    }

    @Test("the light is one process's at a time, and the others change nothing of it")
    func held() throws {
        let leds = try TemporaryFolder()
        for (file, text) in [("trigger", Self.triggers), ("brightness", "0"), ("max_brightness", "1")] {
            try leds.make("ACT/\(file)", text)
        }
        let note = "\(leds.path)/note"
        do {
            let light = try ActivityLight(directory: leds.path, triggerFile: note)
            try light.set(green: false, yellow: false, red: false, act: true)
            for other in [note, "\(leds.path)/other"] {
                let refusal = #expect(throws: SystemError.self) {
                    try ActivityLight(directory: leds.path, triggerFile: other)
                }
                #expect(refusal?.code == EBUSY && refusal?.description.contains("Another bramble") == true)
            }
            #expect(throws: SystemError.self) {
                try ActivityLight.restoreTrigger(directory: leds.path, triggerFile: note)
            }
            #expect(try leds.text(of: "note") == "mmc0\n" && leds.text(of: "ACT/trigger") == "none")
            #expect(try leds.text(of: "ACT/brightness") == "1")
        }
        #expect(try leds.text(of: "ACT/trigger") == "mmc0")
        _ = try ActivityLight(directory: leds.path, triggerFile: note)
    }

    @Test("a level that is as it was is not written again")
    func unchanged() throws {
        let leds = try TemporaryFolder()
        for (file, text) in [("trigger", Self.triggers), ("brightness", "0"), ("max_brightness", "1")] {
            try leds.make("ACT/\(file)", text)
        }
        let light = try ActivityLight(directory: leds.path)
        try light.set(green: false, yellow: false, red: false, act: true)
        try leds.make("ACT/brightness", "untouched")
        try light.set(green: true, yellow: false, red: false, act: true)
        #expect(try leds.text(of: "ACT/brightness") == "untouched")
    }

    @Test("a machine without an ACT light says so")
    func noActivityLight() throws {
        let leds = try TemporaryFolder()
        let error = #expect(throws: SystemError.self) { try ActivityLight(directory: leds.path) }
        #expect(error?.code == ENOENT)
    }

    @Test("a terminal shows a dot for each lit lamp and a ring for each dark one, once for each change")
    func terminal() throws {
        var ends: [Int32] = [0, 0]
        #expect(pipe(&ends) == 0)
        let reading = Descriptor(owning: ends[0])
        let writing = Descriptor(owning: ends[1])
        let lights = TerminalLights(descriptor: writing.rawValue)
        for _ in 0..<3 { try lights.set(green: true, yellow: false, red: false, act: true) }
        var buffer = [UInt8](repeating: 0, count: 1024)
        let count = read(reading.rawValue, &buffer, buffer.count)
        #expect(
            String(decoding: buffer.prefix(count), as: UTF8.self)
                == "\r\u{1B}[92m● \u{1B}[90m○ \u{1B}[90m○ \u{1B}[97m●\u{1B}[0m\u{1B}[K")
    }
}
