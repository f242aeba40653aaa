using System.Globalization;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Network.Security;

/// <summary>
/// Refuses settings that would not mean what was typed. A path that exists as it is read is always accepted, because a server may
/// have kept its data there. Stateless.
/// </summary>
internal static class TypedSettings
{
    private const string Quotes = "the quotes would be a part of the name";

    /// <summary>Reads a properties file. Only the keys that the program uses are checked, because files are shared with others.</summary>
    /// <exception cref="FormatException">The message names the line.</exception>
    public static Dictionary<string, string> Parse(byte[] file, Func<string, bool> isUsed, bool isLiteral = false) =>
        JavaProperties.Parse(JavaProperties.Decode(file), line =>
            (line.Misreading ?? (isLiteral ? null : line.Decoration)) is { } error && isUsed(line.Key) && !Exists(line) ? error : null);

    /// <summary>Why a directory must not be created under this name; null if it may.</summary>
    public static string? ErrorOfDirectory(string key, string path) => MistakeInPath(path) is { } mistake
        ? $"{key} names {Visible(SecretText.Redact(path))}, but {mistake}. Write the full path. If this server has run with that "
            + "name, first move its data from the directory that has exactly that name, below the working directory of that time."
        : null;

    /// <summary>What only a shell would understand in the part of a path that does not exist; null if there is nothing.</summary>
    public static string? MistakeInPath(string path)
    {
        string? existing = path;
        while (existing is [_, ..] && !Path.Exists(existing))
        {
            existing = Path.GetDirectoryName(existing);
        }

        string rest = path[(existing ?? "").Length..];
        return rest switch
        {
            ['~', ..] => "~ does not stand for the home directory here",
            ['\'', ..] or [.., '\''] => Quotes,
            _ when rest.AsSpan().ContainsAny("\"“”„‘`") => Quotes,
            _ when rest.Count('%') > 1 || rest.Split('$').Skip(1).Any(static name => name is [var first, ..] && !"/\\".Contains(first)) =>
                $"variables are replaced only as ${{env:NAME}}, with {ConfigProviders.Key}",
            _ when rest.Any(IsInvisible) => "the path has an invisible character",
            _ when rest.StartsWith("file:", StringComparison.Ordinal) => "that is a URL",
            [_, ':', ..] when existing is "" && !OperatingSystem.IsWindows() => "this system has no drive letters",
            _ => null,
        };
    }

    /// <summary>Spells out the characters that a message would not show.</summary>
    public static string Visible(string text) =>
        string.Concat(text.Select(static letter => IsInvisible(letter) ? $"<U+{(int)letter:X4}>" : $"{letter}"));

    private static bool IsInvisible(char letter) =>
        letter != ' ' && (char.IsWhiteSpace(letter) || char.GetUnicodeCategory(letter) is UnicodeCategory.Control or UnicodeCategory.Format);

    private static bool Exists(PropertyLine line) =>
        PropertyLine.IsPath(line.Key) && line.Value.Split(',', StringSplitOptions.TrimEntries).All(Path.Exists);
}
