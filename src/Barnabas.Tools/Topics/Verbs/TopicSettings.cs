using System.Globalization;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Topics.Verbs;

/// <summary>Reads settings as people write them, such as <c>retention=7d</c>. Stateless.</summary>
internal static class TopicSettings
{
    /// <summary>Kafka's keys and values. The value <c>default</c> becomes null.</summary>
    /// <param name="texts">Each is key=value.</param>
    /// <param name="known">The cluster's keys; empty if it does not tell.</param>
    public static Dictionary<string, string?> Parse(string[] texts, string[] known)
    {
        Dictionary<string, string?> settings = [];
        foreach (string text in texts)
        {
            if (text.Split('=', 2, StringSplitOptions.TrimEntries) is not [[_, ..] name, var value])
            {
                throw new UsageException($"'{text}' is not key=value, such as retention=7d.");
            }

            string key = KeyOf(name, value, known);
            settings[key] = value == "default" ? null : ValueOf(key, value);
        }

        return settings;
    }

    /// <summary>The unit chooses between keys such as retention.ms and retention.bytes.</summary>
    private static string KeyOf(string name, string value, string[] known)
    {
        if (name is not ("retention" or "segment" or "local.retention"))
        {
            return known is [] || known.Contains(name)
                ? name
                : throw new UsageException(
                    $"Topics have no setting '{name}': {Suggestion.For(name, [.. known, "retention"], "Kafka's keys apply, such as cleanup.policy")}");
        }

        if (value is "default" or "forever" or "-1" || Units.Milliseconds(value) is not null)
        {
            return $"{name}.ms";
        }

        // An m alone could mean minutes, months or megabytes, and a wrong guess deletes records.
        return Units.Bytes(value) is not null && !value.EndsWith("m", StringComparison.OrdinalIgnoreCase)
            ? $"{name}.bytes"
            : throw new UsageException($"{name} is '{value}': write it with a unit, such as 10min, 7d or 2GiB.");
    }

    private static string ValueOf(string key, string text)
    {
        string value = text == "forever" && key.StartsWith("retention.", StringComparison.Ordinal) ? "-1" : Units.Expand(key, text);
        return key.Split('.')[^1] is var unit && unit is "ms" or "bytes" && !long.TryParse(value, CultureInfo.InvariantCulture, out _)
            ? throw new UsageException($"{key} is '{text}': write a number, or one with a unit such as {(unit == "ms" ? "10min or 7d" : "100MB or 2GiB")}.")
            : value;
    }
}
