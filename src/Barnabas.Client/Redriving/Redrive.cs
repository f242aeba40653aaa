using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using DeadLetter = Barnabas.Client.Consuming.ConsumerRecord<byte[]?, byte[]?>;

namespace Barnabas.Client.Redriving;

/// <summary>
/// Puts the records of a dead-letter topic back, for <c>barnabas redrive</c> and the console. The copies and the offsets of the group <see cref="Id"/> are
/// committed in the same transactions, so a redrive continues where the last one ended, and fences one that still runs. The caller chooses the one topic that
/// is written to: headers never do, because they can be forged.
/// </summary>
/// <param name="admin">The user's admin client.</param>
/// <param name="options">The options of that client, from which the consumer and the producer take the connection and the login.</param>
/// <param name="topic">The dead-letter topic.</param>
internal sealed class Redrive(IAdminClient admin, AdminOptions options, string topic)
{
    /// <summary>The largest record, before compression, that a service moves to its dead letters and a redrive puts back.</summary>
    public const int MaxRecordBytes = 100 * 1024 * 1024;

    private const int RecordsPerTransaction = 500, BytesPerTransaction = 512 << 10, FetchBytes = 4 << 20;

    /// <summary>The id of both the group and the transactions. It lies within every prefix that the topic does.</summary>
    public string Id { get; } = $"{topic}.barnabas-redrive";

    /// <summary>A plan or a run ends early when it has this many records or bytes.</summary>
    public (long Records, long Bytes) Limit { get; init; } = (long.MaxValue, long.MaxValue);

    /// <summary>Decompresses each batch, and may refuse it before a record is copied. Null for the consumer's own way.</summary>
    public FetchedRecords.BatchOpener? OpenBatch { get; init; }

    /// <summary>The number of records whose transactions have committed. It stays valid after a failure.</summary>
    public long Copied { get; private set; }

    /// <summary>Reads the records that wait to be put back, up to the present end of the topic. Changes nothing.</summary>
    public async Task<RedrivePlan> PlanAsync(CancellationToken cancellation)
    {
        RedrivePlan plan = new(topic);
        var (ranges, committed) = await FindRangesAsync(ends: null, cancellation).ConfigureAwait(false);
        long expiredMs = (options.Time.GetUtcNow() - RedrivePlan.OffsetRetention).ToUnixTimeMilliseconds(), bytes = 0;
        await foreach (DeadLetter record in DeadLetterReader.ReadAsync(ConsumerOptions(), ranges, cancellation).ConfigureAwait(false))
        {
            if (plan.Records >= Limit.Records || bytes >= Limit.Bytes)
            {
                plan.IsCut = true;
                break;
            }

            plan.Add(record, isOld: record.Timestamp < expiredMs && !committed.ContainsKey(record.TopicPartition));
            bytes += SizeOf(record);
        }

        return plan;
    }

    /// <summary>Checks that a topic exists and that the user may write to it.</summary>
    /// <exception cref="KafkaException">Records cannot be put there.</exception>
    public async Task CheckTargetAsync(string target, CancellationToken cancellation)
    {
        TopicDescription found = await DescribeAsync(target, cancellation).ConfigureAwait(false);
        if (target == topic || found.IsInternal)
        {
            string kind = found.IsInternal ? "an internal topic" : "the dead-letter topic itself";
            throw new KafkaException(ErrorCode.InvalidTopicException, $"{target} is {kind}: choose another topic.");
        }

        if (found.AuthorizedOperations is { } allowed && !allowed.Contains(AclOperation.Write))
        {
            throw new KafkaException(ErrorCode.TopicAuthorizationFailed, $"Putting records into {target} needs the Write permission on that topic.");
        }
    }

    /// <summary>Copies the keys, values and headers of the records that wait before <paramref name="ends"/>.</summary>
    /// <param name="ends">The <see cref="RedrivePlan.Ends"/> of a plan.</param>
    /// <param name="target">The topic to write to.</param>
    /// <param name="cancellation">Takes effect between transactions, because consumers with read_uncommitted would see the copies of an aborted one.</param>
    public async Task RunAsync(IReadOnlyDictionary<int, long> ends, string target, CancellationToken cancellation)
    {
        await CheckTargetAsync(target, cancellation).ConfigureAwait(false);

        // The broker decides how large a record may be.
        ProducerOptions producing = options.Connect(new ProducerOptions
        {
            TransactionalId = Id,
            MaxRequestSize = int.MaxValue,
            BufferMemory = MaxRecordBytes,
        });
        await using KafkaProducer<byte[]?, byte[]?> producer = new(producing);
        await producer.InitTransactionsAsync(cancellation).ConfigureAwait(false);

        // Only now are the offsets final: an earlier redrive is fenced, and its last transaction has ended.
        var (ranges, offsets) = await FindRangesAsync(ends, cancellation).ConfigureAwait(false);
        List<DeadLetter> batch = [];
        long batchBytes = 0, bytes = 0;
        await foreach (DeadLetter record in DeadLetterReader.ReadAsync(ConsumerOptions(), ranges, cancellation).ConfigureAwait(false))
        {
            if (Copied + batch.Count >= Limit.Records || bytes >= Limit.Bytes)
            {
                break;
            }

            // A large record gets a transaction of its own, so that no others are aborted if the broker refuses it.
            long size = SizeOf(record);
            if (batch.Count == RecordsPerTransaction || batchBytes + size > BytesPerTransaction)
            {
                await CopyAsync(producer, batch, target, offsets).ConfigureAwait(false);
                batchBytes = 0;
            }

            batch.Add(record);
            (batchBytes, bytes) = (batchBytes + size, bytes + size);
        }

        await CopyAsync(producer, batch, target, offsets).ConfigureAwait(false);
    }

    /// <summary>A dead letter may have fitted only with its codec. A large one without a codec may need one for its target.</summary>
    private static CompressionCodec CodecOf(DeadLetter record) =>
        record.Codec == CompressionCodec.None && SizeOf(record) > BytesPerTransaction ? CompressionCodec.Lz4 : record.Codec;

    private static long SizeOf(DeadLetter record) =>
        (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0) + record.Headers.Sum(static header => 2L + header.Key.Length + (header.Value?.Length ?? 0));

    /// <summary>Copies a batch in one transaction, and empties it. Repeats the offsets of the other partitions, which keeps them from expiring.</summary>
    private async Task CopyAsync(
        KafkaProducer<byte[]?, byte[]?> producer, List<DeadLetter> batch, string target, Dictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        if (batch.Count == 0)
        {
            return;
        }

        batch.ForEach(record => offsets[record.TopicPartition] = new(record.Offset + 1));
        try
        {
            await using var transaction = producer.BeginTransaction();

            // The offsets go first, so that nothing is written for a user who may not commit them.
            await transaction.SendOffsetsAsync(offsets, new(Id)).ConfigureAwait(false);
            CompressionCodec codec = CodecOf(batch.MaxBy(SizeOf)!);
            var copies = batch.Select(
                record => new ProducerRecord<byte[]?, byte[]?>(target, null, null, record.Key, record.Value, new Headers(record.Headers)));
            await Task.WhenAll(copies.Select(copy => ((ICopyingProducer)producer).CopyAsync(copy, codec, CancellationToken.None)))
                .ConfigureAwait(false);
            await transaction.CommitAsync().ConfigureAwait(false);
        }
        catch (KafkaException failure)
        {
            throw failure.Told($"The redrive stopped at offset {batch[0].Offset} of {batch[0].TopicPartition}, after {Copied} records: {failure.Message}");
        }

        Copied += batch.Count;
        batch.Clear();
    }

    /// <summary>Finds the offsets between the last redrive and the end of each partition. With <paramref name="ends"/>, waits for stable offsets.</summary>
    private async Task<(List<(TopicPartition, long, long)> Ranges, Dictionary<TopicPartition, OffsetAndMetadata> Committed)> FindRangesAsync(
        IReadOnlyDictionary<int, long>? ends, CancellationToken cancellation)
    {
        int count = (await DescribeAsync(topic, cancellation).ConfigureAwait(false)).Partitions.Length;
        TopicPartition[] partitions = [.. Enumerable.Range(0, count).Select(index => new TopicPartition(topic, index))];
        var committed = await CommittedAsync(partitions, isStable: ends is not null, cancellation).ConfigureAwait(false);
        var first = await ListAsync(OffsetSpec.Earliest).ConfigureAwait(false);
        var last = await ListAsync(OffsetSpec.Latest).ConfigureAwait(false);
        var ranges = partitions.Select(partition => (
            partition,
            Math.Max(first[partition].Offset, committed.GetValueOrDefault(partition)?.Offset ?? 0),
            Math.Min(last[partition].Offset, ends?.GetValueOrDefault(partition.Partition) ?? long.MaxValue)));
        return ([.. ranges], committed);

        async Task<IReadOnlyDictionary<TopicPartition, ListedOffset>> ListAsync(OffsetSpec spec) => (await admin.ListOffsetsAsync(
            partitions.ToDictionary(static partition => partition, _ => spec),
            new() { IsolationLevel = IsolationLevel.ReadCommitted },
            cancellation).ConfigureAwait(false)).EnsureSuccess();
    }

    private async Task<Dictionary<TopicPartition, OffsetAndMetadata>> CommittedAsync(TopicPartition[] partitions, bool isStable, CancellationToken cancellation)
    {
        try
        {
            var offsets = await OfGroupAsync(Id).ConfigureAwait(false);
            return offsets.Count > 0 ? offsets : await OfEarlierReleaseAsync().ConfigureAwait(false);
        }
        catch (KafkaException refused) when (refused.Code == ErrorCode.GroupAuthorizationFailed)
        {
            throw refused.Told($"A redrive needs the Read permission on the group {Id}, which remembers its progress.");
        }

        async Task<Dictionary<TopicPartition, OffsetAndMetadata>> OfEarlierReleaseAsync()
        {
            try
            {
                return await OfGroupAsync($"barnabas-redrive.{topic}").ConfigureAwait(false);
            }
            catch (KafkaException refused) when (refused.Code == ErrorCode.GroupAuthorizationFailed)
            {
                // That group lies outside the user's prefix, so this user has not run a redrive with it.
                return [];
            }
        }

        async Task<Dictionary<TopicPartition, OffsetAndMetadata>> OfGroupAsync(string group)
        {
            var found = await admin.ListConsumerGroupOffsetsAsync(group, partitions, new() { RequireStable = isStable }, cancellation).ConfigureAwait(false);
            return found.EnsureSuccess().Where(static pair => pair.Value is not null).ToDictionary(static pair => pair.Key, static pair => pair.Value!);
        }
    }

    private async Task<TopicDescription> DescribeAsync(string name, CancellationToken cancellation)
    {
        var found = (await admin.DescribeTopicsAsync([name], new() { IncludeAuthorizedOperations = true }, cancellation).ConfigureAwait(false))[name];
        return found.IsSuccess ? found.Value : throw found.Error.Told($"{name}: {found.Error.Code.Facts.Message}");
    }

    /// <summary>Retention may delete records while they are read, so the consumer continues at the earliest one.</summary>
    private ConsumerOptions ConsumerOptions() => options.Connect(new ConsumerOptions
    {
        IsolationLevel = IsolationLevel.ReadCommitted,
        AutoOffsetReset = AutoOffsetReset.Earliest,
        EnableAutoCommit = false,
        FetchMaxBytes = FetchBytes,
        FetchMaxWaitMs = 20,
        DefaultApiTimeoutMs = options.DefaultApiTimeoutMs,
        OpenBatch = OpenBatch,

        // A poll copies all its records before any of them counts towards the limit.
        MaxPollRecords = 1,
    });
}
