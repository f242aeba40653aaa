using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Barnabas.Network.Tls.Stores;

/// <summary>
/// Finds the blocks of a PEM text. Unlike <see cref="PemEncoding"/> it needs no line breaks, which a properties file drops and an environment variable often
/// spells as <c>\n</c>. Stateless.
/// </summary>
internal static partial class PemText
{
    public const string Begin = "-----BEGIN ";

    /// <summary>Returns the blocks whose label ends as given.</summary>
    /// <exception cref="InvalidDataException">One of them is incomplete, or not Base64.</exception>
    public static List<(string Label, byte[] Bytes)> Blocks(string text, string labelEnd)
    {
        List<(string, byte[])> blocks = [];
        foreach (Match block in Block().Matches(text))
        {
            string label = string.Join(' ', block.Groups["label"].Value.Split(' ', StringSplitOptions.RemoveEmptyEntries));
            if (label.EndsWith(labelEnd, StringComparison.Ordinal))
            {
                string body = Blanks().Replace(block.Groups["body"].Value, "");
                byte[] bytes = new byte[body.Length];
                blocks.Add(block.Groups["end"].Success && Convert.TryFromBase64String(body, bytes, out int length)
                    ? (label, bytes[..length])
                    : throw new InvalidDataException($"a {label} block is incomplete"));
            }
        }

        return blocks;
    }

    [GeneratedRegex("-----BEGIN (?<label>[A-Z0-9 ]+)-----(?<body>[^-]*)(?<end>-----END )?")]
    private static partial Regex Block();

    [GeneratedRegex(@"\s|\\[nr]")]
    private static partial Regex Blanks();
}
