using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;

namespace Barnabas.Network.Tls;

/// <summary>
/// Writes a name as Java does (RFC 2253), because ACLs compare principals character by character. .NET's own text differs in spaces, keywords and escapes.
/// Stateless.
/// </summary>
internal static partial class DistinguishedName
{
    /// <summary>Returns null if the name is not well-formed. Not every system's TLS library has checked that.</summary>
    public static string? Format(X500DistinguishedName name)
    {
        try
        {
            return string.Join(',', Parts(name));
        }
        catch (AsnContentException)
        {
            return null;
        }
    }

    /// <summary>The name, made safe for a message. It is untrusted input, so it must not be able to forge log lines or flood the log.</summary>
    public static string Quote(X500DistinguishedName name) =>
        Format(name) is { } text ? $"'{string.Concat(text.Take(300).Select(static letter => char.IsControl(letter) ? '?' : letter))}'" : "(a malformed name)";

    /// <summary>Why no certificate has this user name, if it is a subject as keytool, .NET or openssl print it; otherwise null.</summary>
    public static string? ErrorOfTyped(string user) => user.Contains('=') && Respell(user) is { } name && name != user
        ? $"No certificate has the name {user}, because brokers spell a subject as in RFC 2253. Write User:{name}. "
            + "Check the order of its parts with openssl x509 -noout -subject -nameopt RFC2253."
        : null;

    /// <summary>Spells a subject that another tool has printed as brokers do; null if the text is no subject.</summary>
    public static string? Respell(string user)
    {
        string text = user.StartsWith("subject=", StringComparison.Ordinal) ? user["subject=".Length..].TrimStart() : user;
        var parts = TypedPart().Matches(text is ['/', .. var path] ? path.Replace(",", @"\,").Replace('/', ',') : text);
        if (parts is not [.., { Value: [.., not (',' or '+')] }]
            || !parts.Any(static part => part.Groups["key"].Value.ToUpperInvariant() is "CN" or "O" or "OU"))
        {
            return null;
        }

        // A mapping rule may have turned the whole subject into lower case.
        bool keepsCase = !user.Any(char.IsUpper);
        string[] names = [.. parts.Select(part => Respell(part.Groups, keepsCase))];
        bool isOfOpenSsl = text != user || text[0] == '/' || text[text.IndexOf('=') - 1] == ' ';
        return isOfOpenSsl
            ? string.Join(',', Enumerable.Reverse(names))
            : string.Concat(names.Zip(parts, static (name, part) => name + part.Groups["end"].Value));
    }

    private static string Respell(GroupCollection part, bool keepsCase)
    {
        string key = part["key"].Value;
        string value = part["quoted"].Success ? Escape(part["quoted"].Value) : part["plain"].Value;
        return key.ToUpperInvariant() switch
        {
            "S" => $"ST={value}",
            "E" or "EMAILADDRESS" => Encoded("1.2.840.113549.1.9.1", UniversalTagNumber.IA5String),
            "SERIALNUMBER" => Encoded("2.5.4.5", UniversalTagNumber.PrintableString),
            var upper => $"{(keepsCase ? key : upper)}={value}",
        };

        string Encoded(string oid, UniversalTagNumber type) =>
            $"{oid}=#{(int)type:x2}{value.Length:x2}{Convert.ToHexStringLower(Encoding.ASCII.GetBytes(value))}";
    }

    [GeneratedRegex("""\G *(?:OID\.)?(?<key>[A-Za-z0-9.]+) *= *(?:"(?<quoted>[^"]*)"|(?<plain>(?:[^,+\\]|\\.)*?)) *(?:(?<end>[,+])|\z)""")]
    private static partial Regex TypedPart();

    private static Stack<string> Parts(X500DistinguishedName name)
    {
        Stack<string> parts = [];
        for (AsnReader all = new AsnReader(name.RawData, AsnEncodingRules.BER).ReadSequence(); all.HasData;)
        {
            List<string> attributes = [];
            for (AsnReader part = all.ReadSetOf(); part.HasData;)
            {
                attributes.Add(Attribute(part.ReadSequence()));
            }

            parts.Push(string.Join('+', attributes));
        }

        return parts;
    }

    private static string Attribute(AsnReader attribute)
    {
        string oid = attribute.ReadObjectIdentifier();
        string? keyword = KeywordOf(oid);
        return keyword is not null && EncodingOf(attribute.PeekTag()) is { } encoding
            ? $"{keyword}={Escape(encoding.GetString(attribute.PeekContentBytes().Span))}"
            : $"{keyword ?? oid}=#{Convert.ToHexStringLower(attribute.PeekEncodedValue().Span)}";
    }

    private static string? KeywordOf(string oid) => oid switch
    {
        "2.5.4.3" => "CN",
        "2.5.4.6" => "C",
        "2.5.4.7" => "L",
        "2.5.4.8" => "ST",
        "2.5.4.9" => "STREET",
        "2.5.4.10" => "O",
        "2.5.4.11" => "OU",
        "0.9.2342.19200300.100.1.1" => "UID",
        "0.9.2342.19200300.100.1.25" => "DC",
        _ => null,
    };

    private static Encoding? EncodingOf(Asn1Tag tag) => tag is not { TagClass: TagClass.Universal, IsConstructed: false } ? null : (UniversalTagNumber)tag.TagValue switch
    {
        UniversalTagNumber.UTF8String => Encoding.UTF8,
        UniversalTagNumber.PrintableString or UniversalTagNumber.IA5String or UniversalTagNumber.GeneralString or UniversalTagNumber.T61String =>
            Encoding.Latin1,
        UniversalTagNumber.BMPString => Encoding.BigEndianUnicode,
        _ => null,
    };

    private static string Escape(string value)
    {
        int start = value.Length - value.TrimStart(' ', '\r').Length;
        int end = value.TrimEnd(' ', '\r').Length;
        return string.Concat(value.Select((letter, i) => letter == '\0' ? @"\00" : i < start || i >= end || ",=+<>#;\"\\".Contains(letter) ? $@"\{letter}" : $"{letter}"));
    }
}
