using Barnabas.Protocol.Records;

namespace Barnabas.Tools.Mirroring.Comparing;

/// <summary>Walks through the source and the copy together, offset by offset. Owns the scans. For one pass by one task.</summary>
internal sealed class RecordPairs(RecordScan source, RecordScan copy) : IDisposable
{
    private Record? _nextOfSource;
    private Record? _nextOfCopy;
    private bool _hasBegun;

    /// <summary>The source's record at the current offset, if it has one.</summary>
    public Record? Source { get; private set; }

    /// <summary>The copy's record at the current offset, if it has one.</summary>
    public Record? Copy { get; private set; }

    public long Offset => (Source ?? Copy)!.Value.Offset;

    /// <summary>Whether one side lacks the record only because its log starts later.</summary>
    public bool IsBelowStart => (Source is null && Offset < source.Start) || (Copy is null && Offset < copy.Start);

    /// <summary>Whether both sides have a record, with the same timestamp, key, value and headers.</summary>
    public bool IsEqual => Source is { } one && Copy is { } other
        && one.Timestamp == other.Timestamp
        && one.HasKey == other.HasKey
        && one.HasValue == other.HasValue
        && one.KeySpan.SequenceEqual(other.KeySpan)
        && one.ValueSpan.SequenceEqual(other.ValueSpan)
        && one.EncodedHeaders.SequenceEqual(other.EncodedHeaders);

    /// <summary>Whether the side without a record has a marker or an aborted batch here, so that compaction is no explanation.</summary>
    public bool IsOfAnotherHistory => (Source is null && source.NeverHad(Offset)) || (Copy is null && copy.NeverHad(Offset));

    public async ValueTask<bool> MoveNextAsync()
    {
        if (!_hasBegun || Source is not null)
        {
            _nextOfSource = await source.NextAsync().ConfigureAwait(false);
        }

        if (!_hasBegun || Copy is not null)
        {
            _nextOfCopy = await copy.NextAsync().ConfigureAwait(false);
        }

        _hasBegun = true;
        long offset = Math.Min(_nextOfSource?.Offset ?? long.MaxValue, _nextOfCopy?.Offset ?? long.MaxValue);
        Source = _nextOfSource?.Offset == offset ? _nextOfSource : null;
        Copy = _nextOfCopy?.Offset == offset ? _nextOfCopy : null;
        return Source is not null || Copy is not null;
    }

    public void Dispose()
    {
        source.Dispose();
        copy.Dispose();
    }
}
