using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Logs;

/// <summary>All that a log needs to continue at an offset without having the records before it.</summary>
/// <param name="LogStart">The log start offset, at or below <paramref name="Offset"/>.</param>
/// <param name="Offset">The new local start, and the log end offset.</param>
/// <param name="Epochs">The leader epochs up to there.</param>
/// <param name="Producers">The producers as of that offset. The log takes them over.</param>
internal sealed record RestartPoint(long LogStart, long Offset, IReadOnlyList<EpochEntry> Epochs, List<ProducerStateEntry> Producers)
{
    /// <exception cref="InvalidDataException">The end state is damaged.</exception>
    public static RestartPoint After(RemoteSegment segment, SegmentEndState endState, long logStart)
    {
        string name = $"remote segment {segment.StartOffset} of {segment.Partition}";
        var producers = new List<ProducerStateEntry>();
        if (!ProducerSnapshotFile.TryRead(endState.ProducerSnapshot.Span, producers, out string fault))
        {
            throw new InvalidDataException($"The producer snapshot of {name} is damaged: {fault}.");
        }

        long offset = segment.EndOffset + 1;
        List<EpochEntry> epochs = CheckpointFile.ParseEpochs(endState.LeaderEpochs.Span, $"The epoch index of {name}");
        bool areInOrder = epochs.Zip(epochs.Skip(1)).All(static pair => pair.First.Epoch < pair.Second.Epoch && pair.First.StartOffset <= pair.Second.StartOffset);
        if (!areInOrder || epochs.Count == 0 || epochs[0].StartOffset >= offset)
        {
            throw new InvalidDataException($"The epoch index of {name} is damaged: its epochs are missing or out of order.");
        }

        return new RestartPoint(Math.Clamp(logStart, 0, offset), offset, epochs, producers);
    }
}
