/// Decodes file names in zip archives. Windows writes them in a DOS code page, 850 in most of Europe, and only newer
/// programs mark theirs as UTF-8.
enum ZipName {
    /// The characters of code page 850 from 0x80 up.
    private static let codePage850 = Array(
        """
        ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐\
        └┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u{AD}±‗¾¶§÷¸°¨·¹³²■\u{A0}
        """.unicodeScalars)

    /// Converts a name from code page 850 to UTF-8, unless it is valid UTF-8 already.
    static func toUTF8(_ name: [UInt8]) -> [UInt8] {
        guard name.contains(where: { $0 >= 0x80 }), String(validating: name, as: UTF8.self) == nil else { return name }
        var text = ""
        for byte in name {
            text.unicodeScalars.append(byte < 0x80 ? Unicode.Scalar(byte) : codePage850[Int(byte) - 0x80])
        }
        return Array(text.utf8)
    }
}
