using Barnabas.Protocol.Configuration;

namespace Barnabas.Tools.CommandLine;

/// <summary>Reads the property files that flags name, and writes such files. Stateless.</summary>
internal static class PropertiesText
{
    /// <exception cref="UsageException">The file cannot be read, or an escape in it is malformed.</exception>
    public static Dictionary<string, string> Load(string flag, string path)
    {
        try
        {
            return JavaProperties.Parse(File.ReadAllBytes(path));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new UsageException($"{flag}: {path} cannot be read: {e.Message}");
        }
    }

    /// <summary>In ASCII, so that Java's tools read the same values.</summary>
    public static string Format(IEnumerable<KeyValuePair<string, string>> properties) =>
        string.Concat(properties.Select(static pair => $"{Escape(pair.Key, @"\ =:#!")}={Escape(pair.Value, @"\")}\n"));

    private static string Escape(string text, string special) => string.Concat(text.Select((letter, index) => letter switch
    {
        '\n' => @"\n",
        < ' ' or > '~' => $@"\u{(int)letter:x4}",
        _ when special.Contains(letter) || (letter == ' ' && index == 0) => $@"\{letter}",
        _ => $"{letter}",
    }));
}
