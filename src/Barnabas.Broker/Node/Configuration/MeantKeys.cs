using System.Collections.Frozen;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Sasl;
using Barnabas.Network.Security;

namespace Barnabas.Broker.Configuration;

/// <summary>Decides which key of a node an undeclared key was evidently meant as. Stateless.</summary>
internal static class MeantKeys
{
    private const string LogPrefix = "log.";

    /// <summary>Keys that resemble one of ours, but that other software reads or writes, so they are no mistake.</summary>
    private static readonly FrozenSet<string> OfOtherSoftware = FrozenSet.Create(
        StringComparer.Ordinal,
        // Confluent Server has these keys of a topic on its brokers too.
        TopicConfigs.LeaderReplicationThrottledReplicas.Name,
        TopicConfigs.FollowerReplicationThrottledReplicas.Name,
        // Containers often share their variables with clients and scripts.
        "fetch.min.bytes",
        GroupConfigs.ConsumerSessionTimeoutMs.Name,
        GroupConfigs.ConsumerHeartbeatIntervalMs.Name,
        "lib.dir",
        "log4j.dir",
        // Bitnami's older charts always set this one.
        "log.retention.check.intervals.ms");

    private static readonly Lazy<ILookup<string, string>> Declared =
        new(static () => ConfigTable.Broker.Definitions.Select(static definition => definition.Name).ToLookup(UnknownKeys.Plain));

    /// <summary>Returns null if nothing suggests that the key was meant for a setting.</summary>
    /// <param name="key">A key that is not a declared one.</param>
    /// <param name="value">Its value.</param>
    /// <param name="listenerNames">Those whose prefixes count.</param>
    public static Meaning? Of(string key, string value, IEnumerable<string> listenerNames)
    {
        string[] prefixes = ["", .. listenerNames.SelectMany(PrefixesOf)];
        if (Respelt(UnknownKeys.Plain(key), prefixes) is [var first, ..] names)
        {
            return new Meaning(names, UnknownKeys.Misspelt(key, first));
        }

        if (IsDeliberate(key, prefixes))
        {
            return null;
        }

        return OfOtherResource(key, value)
            ?? WithOtherWords(key, prefixes)
            ?? InOtherUnit(key, value)
            ?? WithTypos(key, value, prefixes, typos: 1)
            ?? WithTypos(key, value, prefixes, typos: 2);
    }

    private static IEnumerable<string> PrefixesOf(string listener) => SaslMechanisms.All
        .Select(static mechanism => $"{mechanism.ToLowerInvariant()}.").Prepend("").Select(rest => ConfigTable.OfListener(listener, rest));

    /// <summary>The keys with this plain spelling.</summary>
    private static string[] Respelt(string plain, string[] prefixes) =>
    [
        .. from prefix in prefixes
           let start = UnknownKeys.Plain(prefix)
           where plain.StartsWith(start, StringComparison.Ordinal)
           from name in Declared.Value[plain[start.Length..]]
           select prefix + name,
    ];

    /// <summary>Whether the line is a comment, belongs to other software or to a family of keys, or names another node's listener.</summary>
    private static bool IsDeliberate(string key, string[] prefixes) =>
        UnknownKeys.Plain(key) is [';' or '/' or '#', ..]
        || OfOtherSoftware.Contains(key)
        || ConfigProviders.Owns(key)
        || (ConfigTable.Broker.TryFindWithListenerPrefix(key, out _)
            && !prefixes.Skip(1).Any(prefix => key.StartsWith(prefix, StringComparison.Ordinal)));

    /// <summary>Most of a node's defaults for topics begin with <c>log.</c>, so people add that prefix and leave it out.</summary>
    private static Meaning? OfOtherResource(string key, string value)
    {
        string dotted = Dotted(key);
        string bare = dotted.StartsWith(LogPrefix, StringComparison.Ordinal) ? dotted[LogPrefix.Length..] : dotted;
        if (ConfigTable.Topic.TryFind(bare, out ConfigDefinition? definition))
        {
            return Misplaced(key, value, definition, "topic");
        }

        if (ConfigTable.Group.TryFind(dotted, out definition))
        {
            return Misplaced(key, value, definition, "group");
        }

        return dotted.Contains('.') && ConfigTable.Broker.TryFind(LogPrefix + dotted, out definition)
            ? new Meaning([definition.Name], UnknownKeys.Misspelt(key, definition.Name))
            : null;
    }

    /// <summary>A container's variable may have been pasted into a file. Only some of Kafka's keys for a class end in <c>name</c>.</summary>
    private static Meaning? WithOtherWords(string key, string[] prefixes)
    {
        string[] words = Dotted(key).Split('.');
        string[] meant = words switch
        {
            ["kafka", "cfg", .. var ofBitnami] => ofBitnami,
            ["kafka", .. var ofImage] => ofImage,
            [.., "class"] => [.. words, "name"],
            _ => [],
        };
        return Respelt(UnknownKeys.Plain(string.Concat(meant)), prefixes) is [var first, ..] names
            ? new Meaning(names, UnknownKeys.Misspelt(key, first))
            : null;
    }

    /// <summary>
    /// Names the keys of all units, because the same number under the nearest key could delete records. For that reason, an equal
    /// value of one of those keys is no excuse either.
    /// </summary>
    private static Meaning? InOtherUnit(string key, string value)
    {
        string[] names = DurationKeys.Like(Dotted(key));
        if (names.Length == 0)
        {
            return null;
        }

        string error = $"The key {TypedSettings.Visible(key)} is unknown, and has no effect. Write {string.Join(" or ", names)} "
            + "and convert the value to that key's unit, or remove the line.";
        return new Meaning([], error) { Converted = DurationKeys.Convert(Dotted(key), value, names) };
    }

    private static Meaning? WithTypos(string key, string value, string[] prefixes, int typos)
    {
        string dotted = Dotted(key);
        string[] names =
        [
            .. from prefix in prefixes
               from definition in ConfigTable.Broker.Definitions
               where Math.Abs(prefix.Length + definition.Name.Length - key.Length) <= typos
               where Typos.AreWithin(dotted, Dotted(prefix + definition.Name), typos) && CouldBeValue(value, definition)
               select prefix + definition.Name,
        ];
        if (names.Length > 0)
        {
            string error = $"The key {TypedSettings.Visible(key)} is unknown, and has no effect. It resembles "
                + $"{string.Join(" and ", names)}: correct the line, or remove it.";
            return new Meaning(names, error);
        }

        return ConfigTable.Topic.Definitions.FirstOrDefault(definition => Typos.AreWithin(dotted, definition.Name, typos)) is { } ofTopic
            ? Misplaced(key, value, ofTopic, "topic")
            : null;
    }

    /// <summary>The keys of the node's id are near names such as <c>node.ip</c> and <c>broker.1</c>, whose values are addresses.</summary>
    private static bool CouldBeValue(string value, ConfigDefinition definition) =>
        (definition.Name != ServerConfigs.NodeId.Name && definition.Name != ServerConfigs.BrokerId.Name)
        || ConfigValue.TryParse(definition, value, out _, out _);

    private static Meaning Misplaced(string key, string value, ConfigDefinition definition, string resource)
    {
        string fact = $"The key {TypedSettings.Visible(key)} has no effect on a node, because {definition.Name} is a setting of a {resource}";
        return definition.BrokerKey is { } name
            ? new Meaning([name], $"{fact}: write {name}, or remove the line.")
            : new Meaning([], $"{fact}: set it on each {resource}, and remove the line.") { IsDefault = value.Trim() == definition.DefaultText };
    }

    /// <summary>Another case or separator does not count as a typo.</summary>
    private static string Dotted(string key) => key.ToLowerInvariant().Replace('_', '.').Replace('-', '.');

    /// <param name="Names">The keys of a node that may have been meant.</param>
    /// <param name="Error">What to tell the user.</param>
    public sealed record Meaning(string[] Names, string Error)
    {
        /// <summary>The line in the unit of a declared key, if its own unit is certain.</summary>
        public (string Key, string Value)? Converted { get; init; }

        /// <summary>Whether the line gives a topic's or a group's key the value that it has anyway.</summary>
        public bool IsDefault { get; init; }

        /// <summary>Whether the node would have other settings if the line were spelt as it was meant.</summary>
        public bool WouldChange(BrokerConfiguration node, string value)
        {
            if (Converted is { } line)
            {
                return SettingEffect.WouldChange(node, line.Key, line.Value);
            }

            if (Names.Length == 0)
            {
                return !IsDefault;
            }

            return !AppliesIn(node.File, value) && Names.Any(name => SettingEffect.WouldChange(node, name, value));
        }

        /// <summary>Whether the value takes effect all the same, because the right key has it too.</summary>
        public bool AppliesIn(IReadOnlyDictionary<string, string> settings, string value) =>
            Names.Any(name => settings.GetValueOrDefault(name)?.Trim() == value.Trim());
    }
}
