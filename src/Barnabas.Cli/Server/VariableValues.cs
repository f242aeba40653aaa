using System.Text;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.Java;

namespace Barnabas.Cli.Server;

/// <summary>Reads the backslashes in a container's variable. Apache's image writes variables into a properties file, so that format applies. Stateless.</summary>
internal static class VariableValues
{
    /// <summary>
    /// Returns the value of a key. Unlike in Apache's image, a line break without a backslash does not cut the value off.
    /// A text that a properties file would refuse, because a backslash would vanish as in <c>\w</c>, was not written for
    /// that format, and keeps all its backslashes. So does a path that exists as it was typed, because it may have data.
    /// </summary>
    public static string Read(string key, string text)
    {
        if (!text.Contains('\\') || (PropertyLine.IsPath(key) && text.Split(',', StringSplitOptions.TrimEntries).Any(IsEscapedPath)))
        {
            return text;
        }

        string joined = JavaText.Trim(JoinContinuedLines(text));
        if (PropertyLine.EndsWithEscape(joined))
        {
            return joined;
        }

        try
        {
            return JavaProperties.Parse($"{key}={joined.Replace("\n", @"\n", StringComparison.Ordinal)}").GetValueOrDefault(key, joined);
        }
        catch (FormatException)
        {
            return joined;
        }
    }

    private static bool IsEscapedPath(string path) => path.Contains('\\') && Path.Exists(path);

    private static string JoinContinuedLines(string text)
    {
        StringBuilder joined = new();
        string[] lines = text.Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        bool isContinued = false;
        foreach ((int index, string typed) in lines.Index())
        {
            string line = isContinued ? typed.TrimStart(' ', '\t', '\f') : typed;
            isContinued = index < lines.Length - 1 && PropertyLine.EndsWithEscape(line);
            joined.Append(isContinued ? line[..^1] : $"{line}\n");
        }

        return joined.ToString();
    }
}
