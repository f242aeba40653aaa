using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Offsets;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>The <see cref="CommitNote"/> of each partition, which goes out with every commit. Thread-safe.</summary>
internal sealed class CommitNotes(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TopicPartition, (CommitNote Note, string Text)> _notes = [];
    private bool _isOff;

    public void Change(TopicPartition partition, Func<CommitNote, CommitNote> change)
    {
        lock (_gate)
        {
            CommitNote note = change(_notes.GetValueOrDefault(partition).Note ?? CommitNote.Empty);
            _notes[partition] = (note, note.ToString());
        }
    }

    public void OnSkipped(TopicPartition partition, long count, SkipReason reason) =>
        Change(partition, note => note.WithSkip(reason.Name, count, time.GetUtcNow().ToUnixTimeMilliseconds()));

    /// <summary>For brokers that allow too little metadata. Returns false if the notes were off already.</summary>
    public bool TurnOff() => !Interlocked.Exchange(ref _isOff, true);

    /// <summary>Changes the offsets in place, and returns them.</summary>
    public Dictionary<TopicPartition, OffsetAndMetadata> AddTo(Dictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        lock (_gate)
        {
            foreach (var (partition, offset) in offsets)
            {
                if (!_isOff && _notes.GetValueOrDefault(partition).Text is { Length: > 0 } text)
                {
                    offsets[partition] = offset with { Metadata = text };
                }
            }
        }

        return offsets;
    }
}
