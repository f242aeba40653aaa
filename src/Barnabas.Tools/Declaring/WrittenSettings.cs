using System.Globalization;
using Barnabas.Client.Administration.Configs;
using Barnabas.Operations.Settings;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics.Verbs;

namespace Barnabas.Tools.Declaring;

/// <summary>Reads the settings of topics and the limits of quotas in a file. Their units are checked, but not yet expanded. Stateless.</summary>
internal static class WrittenSettings
{
    /// <exception cref="ToolException">A value is a mistake.</exception>
    public static Dictionary<string, string> OfTopic(string topic, YamlValue config)
    {
        Dictionary<string, string> settings = [];
        foreach (YamlValue setting in config.Entries)
        {
            string key = setting.Name is [_, ..] name ? name : throw setting.Error("A setting needs a name.");
            string text = setting.IsList && TakesList(key) ? string.Join(',', setting.Items.Select(static item => item.Text)) : setting.Setting;
            if (NeedsUnit(key, text))
            {
                throw setting.Error($"{key} is {text}, which deletes records after {text} milliseconds. "
                    + $"Add a unit, such as {text}s, {text}h or {text}d, or write {text}ms if that is meant.");
            }

            setting.Locate(() => new SettingsChange(ConfigResource.Topic(topic), [new(key, TopicSettings.ValueOf(key, text))]).Check());
            settings[key] = text;
        }

        return settings;
    }

    /// <exception cref="ToolException">A key or a value is a mistake.</exception>
    public static Dictionary<string, string> OfQuota(YamlValue config)
    {
        config.Only("producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "connection_creation_rate");
        Dictionary<string, string> limits = [];
        foreach (YamlValue limit in config.Entries)
        {
            string text = limit.Setting;
            limit.Locate(() => DeclaredQuota.LimitOf(limit.Name, text));
            limits[limit.Name] = text;
        }

        return limits;
    }

    /// <summary>
    /// Whether a retention was probably counted in another unit, like 168 hours or 604800 seconds. In milliseconds, such a number is less
    /// than an hour, and no whole number of seconds.
    /// </summary>
    public static bool NeedsUnit(string key, string text) =>
        key is "retention.ms" or "local.retention.ms"
        && long.TryParse(text, CultureInfo.InvariantCulture, out long ms)
        && ms is > 0 and < TimeSpan.MillisecondsPerHour
        && ms % TimeSpan.MillisecondsPerSecond != 0;

    private static bool TakesList(string key) => key == "cleanup.policy" || key.EndsWith(".throttled.replicas", StringComparison.Ordinal);
}
