using System.Globalization;
using Barnabas.Broker.Configuration.Definitions;

namespace Barnabas.Broker.Configuration;

/// <summary>All holds of a broker. A topic has one hold for each copy of the metadata that lists the topic. Immutable.</summary>
internal sealed class HeldTopics(IReadOnlyCollection<HeldTopic> holds)
{
    private readonly ILookup<Guid, HeldTopic> _byId = holds.ToLookup(static hold => hold.Id);

    private readonly ILookup<string, Guid> _missing =
        holds.Where(static hold => hold.Reason == HoldReason.Missing).ToLookup(static hold => hold.Name, static hold => hold.Id);

    private readonly HashSet<Guid> _extended =
        [.. from hold in holds where hold.Reason is HoldReason.ShorterRetention or HoldReason.OtherCleanup select hold.Id];

    public static HeldTopics None { get; } = new([]);

    public IEnumerable<Guid> Ids => _byId.Select(static topic => topic.Key);

    public bool PausesCleanup { get; } = holds.Any(static hold => hold.Reason == HoldReason.OtherCleanup);

    public bool Contains(Guid topicId) => _byId.Contains(topicId);

    /// <summary>Whether this broker keeps records that the topic's other replicas may delete.</summary>
    public bool KeepsLonger(Guid topicId) => _extended.Contains(topicId);

    /// <summary>Whether a topic has vanished, although nobody may have deleted it.</summary>
    public bool IsMissing(Guid topicId) => _byId[topicId].Any(static hold => hold.Reason == HoldReason.Missing);

    /// <summary>Returns an empty id if no topic of this name is missing. Each commit asks, so the usual case hashes nothing.</summary>
    public Guid MissingIdOf(string name) => _missing.Count == 0 ? Guid.Empty : _missing[name].FirstOrDefault();

    /// <summary>Returns settings that keep whatever the earlier or the present settings keep.</summary>
    public TopicConfiguration SettingsOf(Guid topicId, IReadOnlyDictionary<string, string> overrides, BrokerConfiguration broker)
    {
        TopicConfiguration present = broker.ForTopic(overrides);
        if (!KeepsLonger(topicId))
        {
            return present;
        }

        HeldTopic[] earlier = [.. _byId[topicId]];
        if (earlier.Any(static hold => hold.Reason == HoldReason.OtherCleanup))
        {
            return broker.ForPausedTopic(overrides);
        }

        return broker.ForTopic(new Dictionary<string, string>(overrides)
        {
            [TopicConfigs.RetentionMs.Name] = Longest([present.Log.RetentionMs, .. earlier.Select(static hold => hold.RetentionMs)]),
            [TopicConfigs.RetentionBytes.Name] = Longest([present.Log.RetentionBytes, .. earlier.Select(static hold => hold.RetentionBytes)]),
        });
    }

    private static string Longest(long[] limits) => (limits.Min() < 0 ? -1 : limits.Max()).ToString(CultureInfo.InvariantCulture);
}
