using System.Globalization;
using System.Text;
using Barnabas.Protocol.Configuration;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary>Reads and writes <c>meta.properties</c>, in Java's properties format. Stateless.</summary>
internal static class PropertiesFile
{
    /// <exception cref="InvalidDataException">An escape is malformed.</exception>
    public static Dictionary<string, string> Read(IDisk disk, string path) => Parse(disk.ReadFile(path), path);

    /// <exception cref="InvalidDataException">An escape is malformed.</exception>
    public static Dictionary<string, string> Parse(byte[] content, string path)
    {
        try
        {
            // Trim the values, because a stray space after an id is not part of it.
            return JavaProperties.Parse(content).ToDictionary(static pair => pair.Key, static pair => pair.Value.Trim(), StringComparer.Ordinal);
        }
        catch (FormatException malformed)
        {
            throw new InvalidDataException($"{path} cannot be read: {malformed.Message}", malformed);
        }
    }

    public static void Write(IDisk disk, string path, IReadOnlyDictionary<string, string> properties) =>
        disk.ReplaceFile(path, Format(properties));

    public static byte[] Format(IReadOnlyDictionary<string, string> properties)
    {
        var text = new StringBuilder("#\n");
        foreach ((string key, string value) in properties)
        {
            text.Append(Escape(key)).Append('=').Append(Escape(value)).Append('\n');
        }

        return Encoding.ASCII.GetBytes(text.ToString());
    }

    private static string Escape(string text)
    {
        var escaped = new StringBuilder(text.Length);
        foreach (char character in text)
        {
            // Java reads the file as ISO-8859-1.
            if (character is < ' ' or > '~')
            {
                escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}");
                continue;
            }

            if (character is '\\' or '=' or ':' or '#' or '!')
            {
                escaped.Append('\\');
            }

            escaped.Append(character);
        }

        return escaped.ToString();
    }
}
