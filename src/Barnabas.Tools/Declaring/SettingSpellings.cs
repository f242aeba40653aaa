using System.Globalization;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Declaring;

namespace Barnabas.Tools.Declaring;

/// <summary>Recognizes two texts for one value. Brokers describe a value as they have parsed it, such as 0.5 for 0.50. Stateless.</summary>
internal static class SettingSpellings
{
    /// <summary>Gives each declared value the cluster's spelling, if both mean the same.</summary>
    public static void Adopt(Declaration declaration, ClusterState state)
    {
        foreach (var (subject, settings) in declaration.Settings)
        {
            foreach (var (key, value) in settings.ToArray())
            {
                string? present = state.SettingsOf(subject)?.GetValueOrDefault(key);
                if (present is not null && present != value && Meaning(key, present) == Meaning(key, value))
                {
                    settings[key] = present;
                }
            }
        }
    }

    private static string Meaning(string key, string value)
    {
        if (TopicRule.IsKey(key))
        {
            // An exemption is an administrator's, and ends only when the rule changes.
            return new TopicRule("rule", value).TextWith([]);
        }

        if (decimal.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number))
        {
            return number.ToString("G29", CultureInfo.InvariantCulture);
        }

        string[] items = value.ToUpperInvariant().Split(',', StringSplitOptions.TrimEntries);
        return string.Join(',', items.Distinct().Order(StringComparer.Ordinal));
    }
}
