using Barnabas.Metadata.Security;
using Barnabas.Protocol.History;
using Barnabas.Protocol.OwnMessages;

namespace Barnabas.Broker.History;

/// <summary>The latest changes that users have made through this node. Thread-safe.</summary>
internal sealed class ChangeHistory(int nodeId, TimeProvider time)
{
    public const int MaxChanges = 1000;

    /// <summary>Any client can make a broker fetch the changes of all others, and a group id may have 32,767 characters.</summary>
    public const int MaxCharacters = 250_000;

    private readonly Lock _gate = new();
    private readonly List<RecentChanges.RecentChange> _changes = [];
    private readonly Dictionary<string, (int Changes, int Characters)> _byResource = new(StringComparer.Ordinal);
    private int _characters;

    /// <summary>The first right names the changed resource. A flood of changes to one resource evicts only its own.</summary>
    public void Add(string text, List<RecentChanges.NeededRight> rights)
    {
        long nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        lock (_gate)
        {
            _changes.Add(new RecentChanges.RecentChange { TimeMs = nowMs, NodeId = nodeId, Text = text, Rights = rights });
            Count(_changes[^1], 1);
            while (_changes.Count > MaxChanges || _characters > MaxCharacters)
            {
                var own = _byResource.GetValueOrDefault(rights[0].Name);
                bool isFlood = own.Changes > EventRings.EventsPerSubject || own.Characters > MaxCharacters / 10;
                int evicted = isFlood ? _changes.FindIndex(change => change.Rights[0].Name == rights[0].Name) : 0;
                Count(_changes[evicted], -1);
                _changes.RemoveAt(evicted);
            }
        }
    }

    /// <summary>Returns the changes that a query concerns, oldest first.</summary>
    public List<RecentChanges.RecentChange> Find(HistoryQuery query)
    {
        ResourceType? type = query.Kind switch
        {
            HistoryKind.Topic => ResourceType.Topic,
            HistoryKind.Group => ResourceType.Group,
            _ => null,
        };
        lock (_gate)
        {
            return _changes.FindAll(change => query.Kind == HistoryKind.Changes
                || change.Rights.Exists(right => (ResourceType)right.ResourceType == type && right.Name == query.Name));
        }
    }

    /// <summary>Adds a change to the totals, or with a sign of -1 takes it out of them.</summary>
    private void Count(RecentChanges.RecentChange change, int sign)
    {
        string resource = change.Rights[0].Name;
        int characters = sign * (change.Text.Length + change.Rights.Sum(static right => right.Name.Length));
        _characters += characters;
        _byResource.Remove(resource, out var own);
        if (own.Changes + sign > 0)
        {
            _byResource[resource] = (own.Changes + sign, own.Characters + characters);
        }
    }
}
