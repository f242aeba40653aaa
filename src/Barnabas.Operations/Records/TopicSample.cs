using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Operations.Records;

/// <summary>
/// The newest keys and values of a topic, which show how its producers write. Once the sample has been read, only its
/// <see cref="History"/> changes.
/// </summary>
internal sealed class TopicSample(int partitionCount)
{
    /// <summary>Of each leader's response.</summary>
    public const int MaxBytes = 1 << 20;

    public const int MaxPartitions = 32, PartitionBytes = 128 << 10, MaxBatchBytes = 8 << 20;

    private const int SampleSize = 10, MaxOpenedBytes = 64 << 20;

    /// <summary>How far the search goes back past tombstones, records without a key, and keys that leave the hash open.</summary>
    private const int MaxRecords = 1000;

    private readonly List<SampledPart> _keys = [], _values = [];
    private readonly List<(long Timestamp, HashEvidence.PlacedKey Key)> _placedKeys = [];
    private long _openedBytes;

    /// <summary>For records that need no sample.</summary>
    public static TopicSample None { get; } = new(0);

    /// <summary>Why no record could be read; null if some could, or if there are none.</summary>
    public string? Gap { get; private set; }

    /// <summary>The older records; null for <see cref="None"/>.</summary>
    public TopicHistory? History { get; private set; }

    /// <summary>Judges the keys anew at each call.</summary>
    public HashEvidence JudgeHashes() => new(
        Enumerable.Reverse(_placedKeys).OrderByDescending(static one => one.Timestamp).Select(static one => one.Key).Distinct(),
        partitionCount);

    /// <summary>A producer needs no right to read, so a failure only leaves a <see cref="Gap"/>.</summary>
    public static async Task<TopicSample> ReadAsync(AdminClient admin, Target topic, TimeProvider time, CancellationToken cancellation)
    {
        var sample = new TopicSample(topic.PartitionCount);
        var options = new ListOffsetsOptions { Timeout = topic.Timeout, Leaders = topic.Leaders };
        var bounds = await Task.WhenAll(ListAsync(OffsetSpec.Earliest), ListAsync(OffsetSpec.Latest)).ConfigureAwait(false);
        KafkaException? error = bounds.SelectMany(static offsets => offsets.Failures).FirstOrDefault().Value;
        TopicHistory.Log[] logs =
        [
            .. topic.Leaders.Keys
                .Where(id => bounds[0][id].IsSuccess && bounds[1][id].IsSuccess)
                .Select(id => new TopicHistory.Log(id, topic.Leaders[id], bounds[0][id].Value.Offset, bounds[1][id].Value.Offset))
                .Where(static log => log.Start < log.End),
        ];
        var reader = new BatchReader(admin.Cluster, topic.Timeout, time, cancellation) { MayRead = _ => topic.MayRead };
        sample.History = new TopicHistory(reader, logs, topic, time) { HasGaps = error is not null };
        await SampleAsync(SampleSize).ConfigureAwait(false);
        bool lacksParts = sample._values.Count == 0 || (topic.NeedsKeys && (sample._keys.Count == 0 || sample.LacksHash()));
        if (lacksParts && error is null && Array.Exists(logs, static log => log.End - log.Start > SampleSize))
        {
            await SampleAsync(MaxRecords).ConfigureAwait(false);
        }

        sample.Gap = sample._keys.Count + sample._values.Count == 0 ? error?.Message ?? sample.Gap : null;
        return sample;

        Task<Outcomes<TopicPartition, ListedOffset>> ListAsync(OffsetSpec spec) =>
            admin.ListOffsetsAsync(topic.Leaders.Keys.ToDictionary(static id => id, _ => spec), options, cancellation);

        async Task SampleAsync(int count)
        {
            var lacks = (Keys: sample._keys.Count == 0, Values: sample._values.Count == 0, Hash: topic.NeedsKeys && sample.LacksHash());
            var places = logs.Take(MaxPartitions).Select(log => log.At(Math.Max(log.Start, log.End - count)));
            var errors = await reader.ReadAsync(places, MaxBytes, (place, data) => sample.Add(place, data, lacks)).ConfigureAwait(false);
            error ??= errors.Values.FirstOrDefault();
        }
    }

    /// <summary>The newest keys or values that are neither null nor empty, newest first.</summary>
    public SampledPart[] PartsOf(bool isKey) => [.. NewestFirst(isKey ? _keys : _values).Take(SampleSize)];

    private static IEnumerable<SampledPart> NewestFirst(IEnumerable<SampledPart> parts) =>
        parts.Reverse().OrderByDescending(static part => part.Timestamp);

    /// <summary>Whether the keys so far leave the hash open.</summary>
    private bool LacksHash() => partitionCount > 1 && JudgeHashes() is { Counting: [], FittingAll: not [KeyHashing.Murmur2] };

    private void Add(BatchReader.Place place, FetchResponse.PartitionData data, (bool Keys, bool Values, bool Hash) lacks)
    {
        List<(SampledPart Part, KeyHashes Hashes)> keys = [];
        List<SampledPart> values = [];
        var batches = new RecordBatchEnumerator(data.Records.Memory.Span);
        while (_openedBytes < MaxOpenedBytes && batches.MoveNext())
        {
            if (!batches.Current.Attributes.IsControl)
            {
                ReadBatch(data.Records.Memory.Slice(batches.Position, batches.Current.SizeInBytes), place, keys, values);
            }
        }

        _keys.AddRange(keys.TakeLast(lacks.Keys ? SampleSize : 0).Select(static key => key.Part));
        _values.AddRange(values.TakeLast(lacks.Values ? SampleSize : 0));
        var distinct = Enumerable.Reverse(keys).DistinctBy(static key => key.Hashes).Take(lacks.Hash ? HashEvidence.MaxKeys : 0);
        _placedKeys.AddRange(
            distinct.Reverse().Select(key => (key.Part.Timestamp, new HashEvidence.PlacedKey(key.Hashes, place.Partition.Partition))));
    }

    private void ReadBatch(
        ReadOnlyMemory<byte> batch, BatchReader.Place place, List<(SampledPart, KeyHashes)> keys, List<SampledPart> values)
    {
        try
        {
            using var records = BatchRecords.Open(batch, MaxBatchBytes);
            _openedBytes += records.Size;
            foreach (ref readonly Record record in records)
            {
                if (record.Offset >= place.Offset && !record.KeySpan.IsEmpty)
                {
                    keys.Add((SampledPart.Of(record, isKey: true), KeyHashes.Of(record.KeySpan)));
                }

                if (record.Offset >= place.Offset && !record.ValueSpan.IsEmpty)
                {
                    values.Add(SampledPart.Of(record, isKey: false));
                }
            }
        }
        catch (InvalidRecordsException e)
        {
            _openedBytes += MaxBatchBytes;
            Gap = e.Message;
        }
    }

    /// <summary>The topic to sample.</summary>
    /// <param name="Leaders">Of the partitions that have one.</param>
    /// <param name="PartitionCount">Includes those without a leader.</param>
    /// <param name="NeedsKeys">Whether the records to send may have keys.</param>
    /// <param name="Timeout">For each request. A search begins no further request after this time.</param>
    internal sealed record Target(IReadOnlyDictionary<TopicPartition, int> Leaders, int PartitionCount, bool NeedsKeys, TimeSpan Timeout)
    {
        /// <summary>Whether only one key will be searched for, which saves a server the memory for all others.</summary>
        public bool IsForOneRecord { get; init; }

        public bool MayRead { get; init; } = true;
    }
}
