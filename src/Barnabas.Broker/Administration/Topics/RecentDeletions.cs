using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;

namespace Barnabas.Broker.Topics;

/// <summary>
/// The topics that were deleted a short time ago. A client that waits for a deletion has to hear that the topic is
/// missing, although its own request creates the topic again. So the new topic is hidden for a moment. Thread-safe.
/// </summary>
internal sealed class RecentDeletions(Func<MetadataImage> image, TimeProvider time) : IMetadataPublisher
{
    public const int MaxAgeMs = 60_000;

    /// <summary>Beyond this number, the oldest deletions are forgotten early.</summary>
    public const int MaxNames = 10_000;

    /// <summary>One response is not enough: librdkafka sends a request of its own just before the application's.</summary>
    public const int HiddenMs = 200;

    private readonly Lock _gate = new();
    private readonly Queue<Deletion> _byAge = [];
    private readonly Dictionary<string, Deletion> _latest = new(StringComparer.Ordinal);
    private TopicsImage? _seen;

    public void OnMetadataChange(MetadataChange change)
    {
        lock (_gate)
        {
            _seen = change.Image.Topics;
            foreach (TopicImage topic in change.Delta.Topics?.DeletedTopics.Values ?? [])
            {
                Remember(topic);
            }
        }
    }

    /// <summary>Hides a name that a request has found missing, if it was just deleted. Returns whether it was.</summary>
    public bool TryHide(string name)
    {
        lock (_gate)
        {
            // Requests see a change before the subscribers do.
            if (_seen?.Find(name) is { } topic && image().Topics.Find(topic.Id) is null)
            {
                Remember(topic);
            }

            ForgetOld();
            Deletion? deletion = _latest.GetValueOrDefault(name);
            deletion?.HiddenUntilMs = time.MonotonicMs + HiddenMs;
            return deletion is not null;
        }
    }

    /// <summary>Starts the time for which a name is hidden again, because its creation has ended.</summary>
    public void KeepHidden(string name)
    {
        lock (_gate)
        {
            _latest.GetValueOrDefault(name)?.HiddenUntilMs = time.MonotonicMs + HiddenMs;
        }
    }

    public bool IsHidden(string name)
    {
        lock (_gate)
        {
            return _latest.TryGetValue(name, out Deletion? deletion) && time.MonotonicMs < deletion.HiddenUntilMs;
        }
    }

    private void Remember(TopicImage topic)
    {
        if (_latest.GetValueOrDefault(topic.Name)?.Id != topic.Id)
        {
            var deletion = new Deletion(topic.Name, topic.Id, time.MonotonicMs);
            _latest[topic.Name] = deletion;
            _byAge.Enqueue(deletion);
            ForgetOld();
        }
    }

    private void ForgetOld()
    {
        while (_byAge.TryPeek(out Deletion? oldest)
            && (_byAge.Count > MaxNames || time.MonotonicMs - oldest.AtMs >= MaxAgeMs))
        {
            _byAge.Dequeue();
            if (ReferenceEquals(_latest[oldest.Name], oldest))
            {
                _latest.Remove(oldest.Name);
            }
        }
    }

    private sealed record Deletion(string Name, Guid Id, long AtMs)
    {
        public long HiddenUntilMs { get; set; } = long.MinValue;
    }
}
