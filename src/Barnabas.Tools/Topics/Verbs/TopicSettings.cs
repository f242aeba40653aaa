using System.Globalization;
using Barnabas.Client.Errors;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Tools.Topics.Verbs;

/// <summary>Reads settings as people write them, such as <c>retention=7d</c>. Stateless.</summary>
internal static class TopicSettings
{
    /// <summary>Kafka's keys and values. The value <c>default</c> becomes null.</summary>
    /// <param name="texts">Each is key=value.</param>
    public static Dictionary<string, string?> Parse(string[] texts)
    {
        Dictionary<string, string?> settings = [];
        foreach (string text in texts)
        {
            if (text.Split('=', 2, StringSplitOptions.TrimEntries) is not [[_, ..] name, var value])
            {
                throw new UsageException($"'{text}' is not key=value, such as retention=7d.");
            }

            // These words have no unit, so they apply to time and size. A size that is also given counts in any order.
            if ((HasTwoKeys(name) && value == "default") || (name == "retention" && value is "forever" or "-1"))
            {
                settings.TryAdd($"{name}.ms", null);
                settings.TryAdd($"{name}.bytes", value == "default" ? null : "-1");
            }

            string key = KeyOf(name, value);
            settings[key] = value == "default" ? null : ValueOf(key, value);
        }

        return settings;
    }

    /// <summary>Adds a suggestion if the broker has refused a key as unknown. Brokers take keys that they do not describe.</summary>
    public static UsageException? Misspelling(KafkaException refusal, IEnumerable<string> given, IEnumerable<string> described)
    {
        string? name = given.FirstOrDefault(key => refusal.Message.EndsWith($"Unknown topic config name: {key}", StringComparison.Ordinal));
        const string Advice = "Kafka's keys apply, such as cleanup.policy";
        return name is null
            ? null
            : new UsageException($"Topics have no setting '{name}': {Suggestion.For(name, [.. described, "retention"], Advice)}");
    }

    public static string ValueOf(string key, string text)
    {
        string value = text == "forever" && key.StartsWith("retention.", StringComparison.Ordinal) ? "-1" : Units.Expand(key, text);
        return key.Split('.')[^1] is var unit && unit is "ms" or "bytes" && !long.TryParse(value, CultureInfo.InvariantCulture, out _)
            ? throw new UsageException($"{key} is '{text}': write a number, or one with a unit such as {(unit == "ms" ? "10min or 7d" : "100MB or 2GiB")}.")
            : value;
    }

    private static bool HasTwoKeys(string name) => name is "retention" or "segment" or "local.retention";

    /// <summary>The unit chooses between keys such as retention.ms and retention.bytes.</summary>
    private static string KeyOf(string name, string value)
    {
        if (!HasTwoKeys(name))
        {
            return name;
        }

        // 5m is both a duration and a size.
        bool isTime = value is "default" or "forever" or "-1" || Units.Milliseconds(value) is not null;
        bool isSize = Units.Bytes(value) is not null;
        return isTime != isSize && !value.EndsWith('M')
            ? $"{name}.{(isTime ? "ms" : "bytes")}"
            : throw new UsageException($"{name} is '{value}': write forever, default, or a time or size such as 10min, 7d or 2GiB.");
    }
}
