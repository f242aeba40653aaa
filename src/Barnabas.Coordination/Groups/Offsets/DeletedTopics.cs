using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// The deleted topics that may still have offsets in a shard. The catalog reports a deletion only to an active shard, so deletions that were missed are
/// inferred from offsets whose topic the catalog does not know: by id, or by name if they have no id. Not recorded; owned by the shard's loop.
/// </summary>
internal sealed class DeletedTopics(OffsetTable committed, PendingOffsets pending)
{
    /// <summary>
    /// How long a topic must stay unknown to count as deleted, because the catalog may be behind that of the previous coordinator. A deletion is also
    /// remembered at least this long, for commits that were in flight.
    /// </summary>
    private const int GraceMs = 60_000;

    private readonly Dictionary<string, List<Deletion>> _deletions = new(StringComparer.Ordinal);
    private Dictionary<(string Name, Guid Id), long> _unknownSinceMs = [];

    /// <summary>The position in the log of the last offset that was replayed.</summary>
    public long LastRecordOffset { get; set; } = -1;

    public bool Contains(string topic, Guid id) =>
        id != Guid.Empty && _deletions.TryGetValue(topic, out var deletions) && deletions.Exists(deletion => deletion.Id == id);

    /// <summary>Whether an offset belongs to a deleted topic. One without an id does if it was committed before the deletion.</summary>
    public bool Owns(string topic, in CommittedOffset offset)
    {
        if (_deletions.TryGetValue(topic, out var deletions))
        {
            foreach (var deletion in deletions)
            {
                if (offset.TopicId == Guid.Empty ? offset.RecordOffset <= deletion.LastRecordOffset : offset.TopicId == deletion.Id)
                {
                    return true;
                }
            }
        }

        return false;
    }

    public void OnCatalog(CatalogChange change, Decision decision)
    {
        foreach (var topic in change.Deleted)
        {
            Add(topic.Name, new(topic.Id, LastRecordOffset, decision.ElapsedMs));
        }

        foreach (string name in change.Changed)
        {
            // A catalog that was behind for longer than the grace period has caught up.
            _deletions.GetValueOrDefault(name)?.RemoveAll(deletion => deletion.Id == change.Catalog.Find(name)?.Id);
            if (_unknownSinceMs.Remove((name, Guid.Empty), out long sinceMs) && decision.ElapsedMs - sinceMs >= GraceMs)
            {
                // The name was missing for too long for this to be the topic of the offsets that have no id.
                Add(name, new(Guid.Empty, LastRecordOffset, decision.ElapsedMs));
            }
        }
    }

    /// <summary>Compares all offsets with the catalog, and returns the names under which there are offsets of deleted topics.</summary>
    public IReadOnlyCollection<string> Review(Decision decision)
    {
        HashSet<string> stale = new(StringComparer.Ordinal);
        Dictionary<(string Name, Guid Id), long> unknown = [];
        foreach (var (topic, offset) in AllOffsets())
        {
            if (Owns(topic, offset))
            {
                stale.Add(topic);
            }
            else if (decision.Topics.Offset >= 0 && (offset.TopicId == Guid.Empty ? decision.Topics.Find(topic) : decision.Topics.Find(offset.TopicId)) is null)
            {
                unknown[(topic, offset.TopicId)] = _unknownSinceMs.GetValueOrDefault((topic, offset.TopicId), decision.ElapsedMs);
            }
        }

        _unknownSinceMs = unknown;
        foreach (var ((name, id), _) in unknown.Where(entry => decision.ElapsedMs - entry.Value >= GraceMs))
        {
            // While the name is in use, an offset without an id may be of the new topic.
            Add(name, new(id, id == Guid.Empty ? LastRecordOffset : -1, decision.ElapsedMs));
            stale.Add(name);
        }

        foreach (var (name, deletions) in _deletions.Where(entry => !stale.Contains(entry.Key)).ToList())
        {
            deletions.RemoveAll(deletion => decision.ElapsedMs - deletion.NotedMs >= GraceMs);
            if (deletions.Count == 0)
            {
                _deletions.Remove(name);
            }
        }

        return stale;
    }

    private void Add(string name, Deletion deletion)
    {
        if (!_deletions.TryGetValue(name, out var deletions))
        {
            _deletions[name] = deletions = [];
        }

        deletions.Add(deletion);
    }

    private IEnumerable<(string Topic, CommittedOffset Offset)> AllOffsets()
    {
        foreach (var (topic, partitions) in committed.Groups.SelectMany(committed.Of))
        {
            for (int i = 0; i < partitions.Count; i++)
            {
                yield return (topic, partitions.Offsets[i]);
            }
        }

        foreach (var (_, key, offset) in pending.All)
        {
            yield return (key.Topic, offset);
        }
    }

    private readonly record struct Deletion(Guid Id, long LastRecordOffset, long NotedMs);
}
