using Barnabas.Network.Security;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Tools.CommandLine;

/// <summary>Reads the property files that flags name, and writes such files. Stateless.</summary>
internal static class PropertiesText
{
    /// <summary>For the properties of a formatter or a reader, whose separators may be any text. Only paths are checked.</summary>
    public static Dictionary<string, string> Load(string flag, string path) => Load(flag, path, PropertyLine.IsPath);

    /// <exception cref="UsageException">The file cannot be read, or a line would not mean what was typed.</exception>
    public static Dictionary<string, string> Load(string flag, string path, Func<string, bool> isUsed, bool isLiteral = false)
    {
        try
        {
            return TypedSettings.Parse(File.ReadAllBytes(path), isUsed, isLiteral);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new UsageException($"{flag}: {path} cannot be read: {e.Message}");
        }
    }

    /// <summary>In ASCII, so that Java's tools read the same values.</summary>
    public static string Format(IEnumerable<KeyValuePair<string, string>> properties) =>
        string.Concat(properties.Select(static pair => $"{Escape(pair.Key, @"\ =:!")}={Escape(pair.Value, @"\")}\n"));

    private static string Escape(string text, string special) => string.Concat(text.Select((letter, index) => letter switch
    {
        '\n' => @"\n",
        < ' ' or > '~' => $@"\u{(int)letter:x4}",
        _ when special.Contains(letter) || letter == '#' || (letter is ' ' or '"' or '\'' && index == 0) => $@"\{letter}",
        _ => $"{letter}",
    }));
}
