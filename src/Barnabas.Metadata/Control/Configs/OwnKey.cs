using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;
using static Barnabas.Metadata.Images.ConfigResourceType;

namespace Barnabas.Metadata.Control.Configs;

/// <summary>
/// A key that Apache Kafka does not know. It lies among Kafka's settings, which other tools replace and copy as a whole.
/// Immutable.
/// </summary>
/// <param name="Type">The kind of resource that has the key.</param>
/// <param name="Name">The key or, if it ends with a dot, the beginning of several.</param>
/// <param name="SurvivesReplacement">Whether the older AlterConfigs request keeps the key if it does not name it.</param>
/// <param name="Listing">How DescribeConfigs lists the key.</param>
internal sealed record OwnKey(ConfigResourceType Type, string Name, bool SurvivesReplacement, KeyListing Listing)
{
    /// <summary>Begins the keys that mark the internal topics which still have to gain replicas.</summary>
    public const string GrowthPrefix = "barnabas.growing.topic.";

    /// <summary>Begins the keys in which <c>barnabas apply</c> records what a file has declared.</summary>
    public const string ClaimPrefix = "barnabas.applied.";

    public const string CleanupPaused = "barnabas.log.cleanup.paused";

    /// <summary>The first row that matches a key applies.</summary>
    public static IReadOnlyList<OwnKey> All { get; } =
    [
        // Apache Kafka refuses a whole topic for one unknown key. A tool that skips these keys must not remove them either.
        new(Topic, MirrorSetting.Key, SurvivesReplacement: true, KeyListing.ReadOnly),
        new(Topic, "barnabas.", SurvivesReplacement: true, KeyListing.ReadOnly),
        new(Topic, "confluent.", SurvivesReplacement: true, KeyListing.ReadOnly),

        // What Barnabas stores for itself.
        new(Broker, ClaimPrefix, SurvivesReplacement: true, KeyListing.ReadOnly) { IsMark = true },
        new(Broker, GrowthPrefix, SurvivesReplacement: true, KeyListing.ReadOnly) { IsMark = true },
        new(Broker, SchemaLedger.IdsKey, SurvivesReplacement: true, KeyListing.ReadOnly) { IsMark = true },
        new(Broker, SchemaLedger.GuardKey, SurvivesReplacement: true, KeyListing.ReadOnly) { IsMark = true },
        new(Broker, StoredMinimum.SettledKey, SurvivesReplacement: true, KeyListing.Hidden) { IsMark = true },
        new(Broker, JournalEntry.Prefix, SurvivesReplacement: true, KeyListing.ReadOnly),
        new(Broker, "barnabas.kubernetes.", SurvivesReplacement: true, KeyListing.ReadOnly),
        new(Broker, Candidates.RecoveredEpochKey, SurvivesReplacement: true, KeyListing.ReadOnly),

        // What protects records.
        new(Broker, TopicRule.KeyPrefix, SurvivesReplacement: true, KeyListing.Ordinary),
        new(Broker, CleanupPaused, SurvivesReplacement: true, KeyListing.Ordinary),

        // No tool copies the other settings of brokers and groups, which are replaced like Kafka's.
        new(Broker, "barnabas.", SurvivesReplacement: false, KeyListing.Ordinary),
        new(Group, "share.release.backoff.", SurvivesReplacement: false, KeyListing.Ordinary),
    ];

    /// <summary>Whether the value is shown and backed up. That of any other undeclared key is taken for a secret.</summary>
    public bool IsMark { get; private init; }

    /// <summary>Returns null for a key of Apache Kafka or of a plug-in.</summary>
    public static OwnKey? Find(ConfigResourceType type, string key) => All.FirstOrDefault(row => row.Type == type && row.Matches(key));

    public static bool Survives(ConfigResourceType type, string key) => Find(type, key) is { SurvivesReplacement: true };

    private bool Matches(string key) => Name.EndsWith('.') ? key.StartsWith(Name, StringComparison.Ordinal) : key == Name;
}

internal enum KeyListing
{
    /// <summary>Like a key of Apache Kafka.</summary>
    Ordinary,

    /// <summary>MirrorMaker and other tools that copy settings skip such a key. It can still be changed.</summary>
    ReadOnly,

    /// <summary>Not at all, because nobody has a reason to change it.</summary>
    Hidden,
}
