using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using static Barnabas.Broker.Restoring.RestoreWords;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Returns the keys of a compacted topic to their values before a period, by appending. It compares with what the topic has now, so a
/// repeated run appends only what is still missing. Used once.
/// </summary>
internal sealed class TopicRevert(Invocation run, string topic, KeyedHistory history, TimeCut since, TimeCut until)
{
    private const long MaxBytes = 256 << 20;

    /// <summary>After this many corrections, the revert looks for writes that they have overtaken.</summary>
    private const int MaxCorrections = 5000;

    /// <summary>The preview's result, unless that was too large to keep.</summary>
    private KeyChanges? _found;

    /// <summary>After the preview, how many keys may get an older value than their last one before the period.</summary>
    public long Doubtful { get; private set; }

    /// <summary>Shows what becomes of the keys, and returns how many need a record.</summary>
    public async Task<long> PreviewAsync()
    {
        Dictionary<(int Partition, KeyFate Fate), long> counts = [];
        await foreach (KeyChanges changes in FindAsync().ConfigureAwait(false))
        {
            _found = changes.HasAllKeys ? changes : null;
            Doubtful += changes.Doubtful;
            foreach (var fate in changes.Fates)
            {
                counts[fate] = counts.GetValueOrDefault(fate) + 1;
            }
        }

        KeyFate[] fates = Enum.GetValues<KeyFate>();
        var listing = new Listing("Keys that were written in the period", "Topic", "Partition", "Reverted", "Deleted", "Spared", "Unchanged");
        foreach (int partition in counts.Keys.Select(static key => key.Partition).Distinct().Order())
        {
            listing.Add([topic, partition, .. fates.Select(fate => (object)counts.GetValueOrDefault((partition, fate)))]);
        }

        run.Results.Show(listing, writer =>
        {
            writer.WriteLine($"Keys that get their earlier value: {Total(KeyFate.Reverted)}");
            writer.WriteLine($"New keys that get a tombstone: {Total(KeyFate.Deleted)}");
            writer.WriteLine($"Keys that keep a later value: {Total(KeyFate.Spared)}");
            writer.WriteLine($"Keys that have their earlier value already: {Total(KeyFate.Unchanged)}");
        });
        return Total(KeyFate.Reverted) + Total(KeyFate.Deleted);

        long Total(KeyFate fate) => counts.Where(one => one.Key.Fate == fate).Sum(static one => one.Value);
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

    private IAsyncEnumerable<KeyChanges> FindAsync() => KeyChanges.FindAsync(history.ReadAllAsync, since, until, MaxBytes);
}
