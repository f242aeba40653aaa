using Barnabas.Metadata.Images;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Groups;

/// <summary>
/// The offsets of chosen partitions, in an array for each topic, which <see cref="EndOffsets"/> fills. For one measurement.
/// Different threads may fill different fields.
/// </summary>
internal sealed class BoundsTable(TopicsImage topics)
{
    private readonly Dictionary<string, Entry[]> _topics = new(StringComparer.Ordinal);

    public TopicsImage Image => topics;

    public IReadOnlyDictionary<string, Entry[]> Topics => _topics;

    /// <summary>Returns unknown offsets for a partition that does not exist.</summary>
    public static LogBounds BoundsIn(Entry[] topic, int partition) => (uint)partition < (uint)topic.Length
        ? new LogBounds(topic[partition].Start, topic[partition].Stable, topic[partition].End)
        : default;

    /// <summary>Ignores a partition that does not exist.</summary>
    public static void Choose(Entry[] topic, int partition)
    {
        if ((uint)partition < (uint)topic.Length)
        {
            topic[partition].IsChosen = true;
        }
    }

    /// <summary>Returns an entry for each partition of a topic.</summary>
    public Entry[] Of(string topic)
    {
        if (!_topics.TryGetValue(topic, out Entry[]? entries))
        {
            entries = new Entry[topics.Find(topic)?.Partitions.Length ?? 0];
            _topics.Add(topic, entries);
        }

        return entries;
    }

    /// <summary>An offset stays null if the leader does not respond.</summary>
    internal struct Entry
    {
        public bool IsChosen;
        public long? Start;
        public long? Stable;
        public long? End;
    }
}
