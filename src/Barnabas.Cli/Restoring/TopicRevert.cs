using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using static Barnabas.Protocol.Diagnostics.Wording;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Returns the keys of a compacted topic to their values before a period, by appending. It compares with what the topic has now, so a
/// repeated run appends only what is still missing. Used once.
/// </summary>
internal sealed class TopicRevert(Invocation run, string topic, KeyedHistory history, TimeCut since, TimeCut until, bool keepsTombstones)
{
    private const long MaxBytes = 256 << 20;

    /// <summary>After this many corrections, the revert looks for writes that they have overtaken.</summary>
    private const int MaxCorrections = 5000;

    private readonly Dictionary<(int Partition, KeyFate Fate), long> _counts = [];

    /// <summary>The count's result, unless that was too large to keep.</summary>
    private KeyChanges? _found;
    private long _erasedAgain;

    /// <summary>After the count, how many keys may get an older value than their last one before the period.</summary>
    public long Doubtful { get; private set; }

    /// <inheritdoc cref="KeyChanges.UndecidedAtStart"/>
    public long UndecidedAtStart { get; private set; }

    /// <inheritdoc cref="KeyChanges.UndecidedAtEnd"/>
    public long UndecidedAtEnd { get; private set; }

    /// <summary>Finds out what becomes of the keys. Call it again after a decision has moved a cut.</summary>
    public async Task CountAsync()
    {
        _found = null;
        _counts.Clear();
        _erasedAgain = 0;
        Doubtful = 0;
        UndecidedAtStart = 0;
        UndecidedAtEnd = 0;
        await foreach (KeyChanges changes in FindAsync().ConfigureAwait(false))
        {
            _found = changes.HasAllKeys ? changes : null;
            _erasedAgain += changes.ErasedAgain;
            Doubtful += changes.Doubtful;
            UndecidedAtStart += changes.UndecidedAtStart;
            UndecidedAtEnd += changes.UndecidedAtEnd;
            foreach (var fate in changes.Fates)
            {
                _counts[fate] = _counts.GetValueOrDefault(fate) + 1;
            }
        }
    }

    /// <summary>Shows the count, and returns how many keys need a record.</summary>
    public long Preview()
    {
        KeyFate[] fates = Enum.GetValues<KeyFate>();
        var listing = new Listing(
            "Keys that were written in the period", "Topic", "Partition", "Reverted", "Deleted", "Spared", "Unchanged", "Erased");
        foreach (int partition in _counts.Keys.Select(static key => key.Partition).Distinct().Order())
        {
            listing.Add([topic, partition, .. fates.Select(fate => (object)_counts.GetValueOrDefault((partition, fate)))]);
        }

        // The totals explain themselves, so a terminal gets the table of partitions only on request.
        if (run.Results.Form == OutputForm.Json || (run.Results.Form == OutputForm.Table && run.HasChosenForm))
        {
            run.Results.Show(listing, static _ => { });
        }
        else
        {
            run.Results.Tell(
                $"Keys that get their earlier value: {Total(KeyFate.Reverted)}",
                $"New keys that get a tombstone: {Total(KeyFate.Deleted)}",
                $"Keys that keep a later value: {Total(KeyFate.Spared)}",
                $"Keys that have their earlier value already: {Total(KeyFate.Unchanged)}",
                $"Deleted keys that stay deleted: {Total(KeyFate.Erased)}");
        }

        if (Total(KeyFate.Erased) > 0)
        {
            run.Results.Tell("A tombstone may have erased personal data, so it stays. If the tombstones were wrong too, add --undo-tombstones.");
        }

        return Total(KeyFate.Reverted) + Total(KeyFate.Deleted) + _erasedAgain;

        long Total(KeyFate fate) => _counts.Where(one => one.Key.Fate == fate).Sum(static one => one.Value);
    }

    public async Task AppendAsync(KafkaProducer<byte[]?, byte[]?> producer)
    {
        long appended = 0;
        IAsyncEnumerable<KeyChanges> ranges = _found is null ? FindAsync() : new[] { _found }.ToAsyncEnumerable();
        await foreach (KeyChanges changes in ranges.ConfigureAwait(false))
        {
            while (await NextAsync(changes).ConfigureAwait(false) is [_, ..] corrections)
            {
                RecordMetadata[] places = await Task.WhenAll(corrections.Select(SendAsync)).ConfigureAwait(false);
                foreach (var (correction, place) in corrections.Zip(places))
                {
                    changes.OnAppended(correction, place.HasOffset ? place.Offset : throw NoOffset(place));
                }

                appended += corrections.Length;
            }
        }

        run.Results.Tell($"Appended {Count(appended, "record")} to {topic}.");

        Task<RecordMetadata> SendAsync(KeyedRecord record) => producer.SendAsync(
            new ProducerRecord<byte[]?, byte[]?>(topic, record.Partition, null, record.Key, record.Value, new Headers(record.Headers)),
            run.Cancellation);
    }

    private static ToolException NoOffset(RecordMetadata place) => new($"{place.TopicPartition} has not said where it stored a record.");

    private async Task<KeyedRecord[]> NextAsync(KeyChanges changes)
    {
        await foreach (KeyedRecord record in history.ReadNewAsync().ConfigureAwait(false))
        {
            changes.Add(record);
        }

        return [.. changes.Corrections.Take(MaxCorrections)];
    }

    private IAsyncEnumerable<KeyChanges> FindAsync() => KeyChanges.FindAsync(history.ReadAllAsync, since, until, MaxBytes, keepsTombstones);
}
