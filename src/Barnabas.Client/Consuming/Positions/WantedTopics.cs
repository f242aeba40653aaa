namespace Barnabas.Client.Consuming.Positions;

/// <summary>
/// The topics whose metadata a consumer needs now. All others are dropped from its metadata requests: asking for a topic that was deleted would go on forever,
/// or create it again (<c>allow.auto.create.topics</c>). Thread-safe without a lock, because the metadata loop reads it under its own; sets are only replaced.
/// </summary>
internal sealed class WantedTopics
{
    private volatile HashSet<string> _subscribed = [];
    private volatile HashSet<string> _assigned = [];
    private volatile HashSet<string> _ofGroup = [];
    private volatile HashSet<string> _lookedUp = [];

    public bool IsUnused(string topic) => !_subscribed.Contains(topic) && !_assigned.Contains(topic) && !_ofGroup.Contains(topic) && !_lookedUp.Contains(topic);

    public void SetSubscribed(IEnumerable<string> topics) => _subscribed = [.. topics];

    public void SetAssigned(IEnumerable<string> topics) => _assigned = [.. topics];

    /// <summary>The topics of all members, while this one is the leader.</summary>
    public void SetOfGroup(IEnumerable<string> topics) => _ofGroup = [.. topics];

    /// <summary>The topics of the offset lookup that the application is waiting for.</summary>
    public void SetLookedUp(IEnumerable<string> topics) => _lookedUp = [.. topics];
}
